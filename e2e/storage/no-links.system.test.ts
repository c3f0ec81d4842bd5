import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'

// The question mark allows for architectures without that call.
const SYMLINK = '?symlink,symlinkat'
const LINK = '?link,linkat'

/** Command prefix under which system calls fail. strace counts calls by thread, so Node gets one for files. */
function failing(...calls: string[]): string[] {
  const faults = calls.map((each) => `-e inject=${each}:error=EPERM`).join(' ')
  return `strace -D -f --seccomp-bpf -o /dev/null -E UV_THREADPOOL_SIZE=1 -e ${SYMLINK},${LINK} ${faults}`.split(' ')
}

/** Every second symbolic link succeeds: the one in the temporary directory. */
const EXFAT = failing(LINK, `${SYMLINK}:when=1+2`)

/** Flips a bit in the log of a LevelDB database. */
function damage(database: string): void {
  const file = join(
    database,
    readdirSync(database).findLast((name) => name.endsWith('.log'))!
  )
  const bytes = readFileSync(file)
  writeFileSync(file, bytes.with(10, bytes[10]! ^ 1))
}

needs('strace').describe('a peer directory without links', () => {
  const wrappers = { 'all links': [], 'links only elsewhere': EXFAT, 'only hard links': failing(SYMLINK) }

  it.each(Object.entries(wrappers))('is locked against all others by a peer with %s', async (_name, wrapper) => {
    await using cluster = new TestCluster()
    const peer = await cluster.make()
    peer.wrapper = wrapper
    await peer.start()
    for (const other of Object.values(wrappers)) {
      peer.wrapper = other
      expect((await peer.service(['state', 'export'])).stderr).toContain(`held by process ${peer.daemon.pid} `)
    }
    await peer.kill()
    peer.wrapper = wrapper
    expect(await peer.service(['state', 'export'])).toMatchObject({ code: 0 })
    expect(readdirSync(join(peer.directory, 'peer')).filter((name) => name.includes('lock'))).toEqual([])
  })

  it('is not used without a lock', async () => {
    await using cluster = new TestCluster()
    const peer = await cluster.make()
    peer.wrapper = failing(LINK, SYMLINK)
    expect(await peer.service(['state', 'export'])).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('Set TMPDIR')
    })
  })

  it('recovers from damage to the datastore and to the database of the node', async () => {
    await using cluster = new TestCluster()
    const peer = await cluster.make(OUR_BINS, { ipfsPort: undefined })
    // A datastore on a volume of its own is replaced file by file.
    const volume = join(peer.directory, 'volume')
    mkdirSync(volume)
    symlinkSync(volume, join(peer.directory, 'peer/leveldb'))
    peer.wrapper = EXFAT
    const cids: string[] = []
    // The restart moves the first pin into a table, which stays intact.
    for (const version of ['0', '1']) {
      await peer.start()
      cids.push((await peer.ctl('add', '-Q', '--wait', '--cid-version', version, import.meta.filename)).stdout.trim())
      await peer.killWithNode()
    }
    damage(volume)
    damage(join(peer.directory, 'peer/ipfs/index'))
    await peer.start()
    await peer.daemon.waitFor(/rebuilt the datastore/)
    await peer.daemon.waitFor(/recovered the database/)
    expect((await fetch(`${peer.rest}/allocations/${cids[0]}`)).status).toBe(200)
    expect(await (await fetch(`${peer.gateway}/ipfs/${cids[0]}`)).text()).toBe(
      readFileSync(import.meta.filename, 'utf8')
    )
  })
})
