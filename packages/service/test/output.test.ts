import { execFileSync } from 'node:child_process'
import { lstat, open, readFile, rm, stat, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { expect, it } from '@jest/globals'
import { needs } from '../../../scripts/jest/needs.ts'
import { SlowSink } from '../../lib/cli-kit/test-suites/slow-sink.ts'
import { openOutput } from '../src/output.ts'

it('standard output waits for a slow reader before it requests the next piece', async () => {
  let made = 0
  async function* document(): AsyncGenerator<string> {
    while (made < 3) yield String(++made)
  }
  const sink = new SlowSink()
  await using output = await openOutput('', sink)
  const written = output.write(document())
  for (let piece = 1; piece <= 3; piece++) {
    await sink.isWaitedFor()
    expect(made).toBe(piece)
    sink.emit('drain')
  }
  await written
  expect(sink.pieces).toEqual(['1', '2', '3'])
})

it('standard output without backpressure is not waited for', async () => {
  const pieces: string[] = []
  await using output = await openOutput('', { write: (piece) => pieces.push(piece) })
  await output.write(ReadableStream.from(['1', '2']))
  expect(pieces).toEqual(['1', '2'])
})

it('an incrementally synced file contains the complete document', async () => {
  const directory = await temporaryDirectory()
  try {
    const path = join(directory, 'document')
    const parts = Array.from({ length: 50 }, (_, i) => Buffer.alloc(500_000, i))
    let released = 0
    const pieces = parts.map((bytes) => ({ bytes, release: () => released++ }))
    await using output = await openOutput(path, { write: () => true })
    await output.write(ReadableStream.from([...pieces, 'end']))
    expect(Buffer.concat([...parts, Buffer.from('end')]).equals(await readFile(path))).toBe(true)
    expect(released).toBe(parts.length)
  } finally {
    await removeDirectory(directory)
  }
})

it('a new file is writable only for its owner, whatever the umask allows', async () => {
  const directory = await temporaryDirectory()
  const umask = process.umask(0)
  try {
    const path = join(directory, 'document')
    await using output = await openOutput(path, { write: () => true })
    await output.write(ReadableStream.from(['text']))
    expect((await stat(path)).mode & 0o777).toBe(0o644)
  } finally {
    process.umask(umask)
    await removeDirectory(directory)
  }
})

needs('linux').it('a link to an unnamed pipe, such as /dev/stdout, is written to and not replaced', async () => {
  const directory = await temporaryDirectory()
  try {
    const pipe = join(directory, 'pipe')
    const link = join(directory, 'link')
    execFileSync('mkfifo', [pipe])
    await using reader = await open(pipe, 'r+')
    await rm(pipe)
    await symlink(`/proc/self/fd/${reader.fd}`, link)
    await using output = await openOutput(link, { write: () => true })
    await output.write(ReadableStream.from(['text']))
    expect((await lstat(link)).isSymbolicLink()).toBe(true)
    const { buffer, bytesRead } = await reader.read()
    expect(buffer.toString('utf8', 0, bytesRead)).toBe('text')
  } finally {
    await removeDirectory(directory)
  }
})
