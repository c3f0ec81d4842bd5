import { readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import process from 'node:process'
import { startChild } from '@ipfs-cluster/testing/child'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { lockDirectory, peerDirectory } from '@ipfs-cluster/config'
import { needs } from '../../../scripts/jest/needs.ts'
import { lockingProcess } from '../src/lock.ts'

let path: string

beforeEach(async () => {
  path = await temporaryDirectory()
})

afterEach(() => removeDirectory(path))

describe('lockDirectory', () => {
  it('creates the directory, and the lock file only while the lock is held', async () => {
    const directory = peerDirectory(join(path, 'a', 'b'))
    const lock = await lockDirectory(directory, 'test')
    expect(await readdir(directory.path)).toEqual(['cluster.lock'])
    expect((await stat(directory.path)).mode & 0o777).toBe(0o700)
    await lock.release()
    expect(await readdir(directory.path)).toEqual([])
  })

  it('ignores a stale lock file', async () => {
    await writeFile(join(path, 'cluster.lock'), '')
    await using _lock = await lockDirectory(peerDirectory(path), 'test')
  })

  it('rejects a second process, naming the holder, until that is killed', async () => {
    const holder = startChild(new URL('lock-holder.ts', import.meta.url), [path])
    try {
      const [line] = await Array.fromAsync(firstLine(holder.lines))
      expect(line).toBe('locked')
      const attempt = lockDirectory(peerDirectory(path), 'ipfs-cluster-service')
      await expect(attempt).rejects.toMatchObject({
        code: 'ERR_DIRECTORY_LOCKED',
        message: expect.stringContaining(
          `lock ${path}/cluster.lock: someone else has the lock. If no other ipfs-cluster-service process is running, remove ${path}/cluster.lock`
        )
      })
      expect(await readdir(path)).toEqual(['cluster.lock'])
      if (process.platform === 'linux') {
        await expect(lockDirectory(peerDirectory(path), 'test')).rejects.toThrow(
          `held by process ${holder.process.pid} (`
        )
        // The Go release uses POSIX locks as well.
        const { ino } = await stat(join(path, 'cluster.lock'))
        const entry = (await readFile('/proc/locks', 'utf8')).split('\n').find((text) => text.includes(`:${ino} `))
        expect(entry).toMatch(/POSIX\s+ADVISORY\s+WRITE/)
      }
    } finally {
      holder.process.kill('SIGKILL')
      await holder.exited
    }
    await using _lock = await lockDirectory(peerDirectory(path), 'test')
  })

  needs('linux').it('fails in a read-only directory', async () => {
    // Read-only even for root.
    await expect(lockDirectory(peerDirectory('/sys/peer'), 'test')).rejects.toMatchObject({
      code: 'ERR_FILE_ACCESS',
      message: expect.stringContaining('Lock Create of /sys/peer/cluster.lock failed')
    })
  })

  it('fails when the directory cannot be created', async () => {
    await writeFile(join(path, 'file'), '')
    await expect(lockDirectory(peerDirectory(join(path, 'file')), 'test')).rejects.toThrow(
      `cannot acquire lock: Lock Create of ${path}/file/cluster.lock failed: open ${path}/file/cluster.lock: `
    )
  })
})

async function* firstLine(lines: AsyncIterable<string>): AsyncIterable<string> {
  for await (const line of lines) {
    yield line
    return
  }
}

describe('lockingProcess', () => {
  const locks = `1: POSIX  ADVISORY  WRITE 11 08:11:131 0 EOF
2: FLOCK  ADVISORY  WRITE 22 fe:00:131 0 EOF
3: POSIX  ADVISORY  READ 33 00:2a:13 0 EOF
`
  it.each([
    ['matches inode and device', 0xfe00, 131, '22'],
    ['ignores locks on other devices', 0x0821, 131, undefined],
    ['ignores the device number on virtual file systems', 0x0030, 13, '33'],
    ['finds nothing without a lock', 0xfe00, 13, undefined]
  ])('%s', (_, dev, ino, expected) => {
    expect(lockingProcess(locks, { dev, ino })).toBe(expected)
  })
})
