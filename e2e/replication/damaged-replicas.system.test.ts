import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { needs } from '../../scripts/jest/needs.ts'
import { storesIntact } from '../harness/stored-dag.ts'
import { until } from '../harness/until.ts'
import {
  blockAt,
  DamageBed,
  damageLastReplica,
  keepSnapshots,
  run,
  survive,
  testCell,
  TIMEOUT,
  unavailable,
  untilHealth,
  upgrade
} from './damaged-replicas.shared.ts'

// damaged-replicas.long.test.ts has all cells.
needs('kubo', 'garage').describe('a last replica with', () => {
  testCell({ store: 'kubo', damage: 'a corrupt leaf' }, 'survives every operation', survive)
  testCell({ store: 'bucket', damage: 'a lost block with links' }, 'survives every operation', survive)
  testCell({ store: 'kubo', damage: 'a corrupt leaf' }, 'is not part of the next nightly snapshot', keepSnapshots)

  testCell(
    { store: 'kubo', damage: 'a lost block with links' },
    'raises no alarm once accepted, and cannot move to Kubo',
    async (cell) => {
      await using bed = await DamageBed.open(cell.store)
      const { old, root } = await damageLastReplica(bed, cell)
      await upgrade(old)
      await run(old, 'verify', '--accept-loss', String(root))
      await until(async () => (await unavailable(old)) === 0)
      await untilHealth(old, new RegExp(`the pin ${String(root)} has lost a block with links`))
      await bed.addPeer('kubo')
      await run(old, 'policy', 'add', 'twice', '--rmin=2', '--rmax=2')
      const { code, stderr } = await old.ctl('pin', 'set', '--policy=twice', String(root))
      expect([code, stderr]).toEqual([2, expect.stringContaining('Kubo cannot pin an incomplete DAG')])
    }
  )
})

describe('the acceptance of a loss', () => {
  it('is refused for a block that keeps the intact blocks of a shard pinned', async () => {
    await using bed = await DamageBed.open('embedded')
    const peer = await bed.addPeer('embedded')
    const body = new FormData()
    body.append('file', new Blob([randomBytes(2 << 20)]), 'large')
    await (await fetch(`${peer.rest}/add?shard=true&shard-size=700000&replication=1`, { method: 'POST', body })).text()
    const cidOf = async (type: string): Promise<string> =>
      (await run(peer, 'pin', 'ls', '--filter', type)).split(' ')[0]!
    const [root, shard] = await Promise.all([cidOf('meta-pin'), cidOf('shard-pin')])
    await until(() => storesIntact(peer, CID.parse(shard)))
    await bed.damage(peer, CID.parse(shard))
    await upgrade(peer)
    const { code, stderr } = await peer.ctl('verify', '--accept-loss', root)
    expect([code, stderr]).toEqual([2, expect.stringContaining('lists the blocks of sharded content')])
  })

  it(
    'releases a replica that has lost its allocation before',
    async () => {
      await using bed = await DamageBed.open('embedded')
      const old = await bed.addPeer('embedded')
      const root = await bed.upload(old)
      const text = String(root)
      const [block, intact] = await Promise.all([blockAt(old, root, [0, 0]), blockAt(old, root, [1])])
      await bed.damage(old, block)
      expect(await old.ctl('verify', text)).toMatchObject({ code: 2 })
      const target = await bed.addPeer('embedded')
      await run(old, 'pin', 'rm', '--wait', text)
      await run(old, 'pin', 'add', '--no-status', '--rmin=1', '--rmax=1', `--allocations=${target.id}`, text)
      expect(await run(old, '--enc=json', 'pin', 'ls', text)).not.toContain(old.id)
      await upgrade(old)
      await until(async () =>
        (await old.ctl('verify', '--accept-loss', '--dry-run', text)).stdout.includes(String(block))
      )
      await run(old, 'verify', '--accept-loss', text)
      await run(old, 'peers', 'drain', '--wait', '--wait-timeout=90s', old.id)
      await run(old, 'ipfs', 'gc')
      expect([await storesIntact(old, intact), await storesIntact(target, intact)]).toEqual([false, true])
    },
    TIMEOUT
  )

  it('is not part of a backup', async () => {
    await using bed = await DamageBed.open('embedded')
    const peer = await bed.addPeer('embedded')
    const root = await bed.upload(peer)
    await bed.damage(peer, await blockAt(peer, root, [0, 0]))
    await upgrade(peer)
    await run(peer, 'verify', '--accept-loss', String(root))
    expect(await run(peer, 'backup', 'export', '-')).not.toMatch(/lost-block|accepted-loss/)
  })
})

needs('kubo', 'namespaces').describe('a damaged replica', () => {
  describe.each(['embedded', 'kubo'] as const)('on %s', (store) => {
    it('is found in another pin that links the block, even if the first pin is removed', async () => {
      await using bed = await DamageBed.open(store)
      const peer = await bed.addPeer(store)
      const first = await bed.upload(peer)
      writeFileSync(join(bed.source, 'd'), 'new')
      const second = await bed.upload(peer)
      await bed.damage(peer, await blockAt(peer, first, [0, 0]))
      expect(await peer.ctl('verify', String(first))).toMatchObject({ code: 2 })
      await run(peer, 'pin', 'rm', '--wait', String(first))
      await until(async () => (await unavailable(peer)) === 1)
      expect(await run(peer, 'status', String(second))).not.toContain('PINNED')

      // The loss applies to every pin that links the block.
      await upgrade(peer)
      await run(peer, 'verify', '--accept-loss', String(second))
      await run(peer, 'trash', 'restore', String(first))
      await until(
        async () => (await run(peer, 'status')).match(/PIN_ERROR.*loss of 1 block is accepted/g)?.length === 2
      )
    })

    it('becomes whole from a replica with other damage, whose loss cannot be accepted', async () => {
      await using bed = await DamageBed.open(store)
      const peers = [await bed.addPeer(store), await bed.addPeer(store)] as const
      const root = await bed.upload(peers[0], ['--rmin=2', '--rmax=2'])
      const block = await blockAt(peers[0], root, [0, 0])
      for (const [i, peer] of peers.entries()) await bed.damage(peer, await blockAt(peer, root, [i, 0]))
      await upgrade(peers[0])
      const body = JSON.stringify({ blocks: [String(block)] })
      const response = await fetch(`${peers[0].rest}/verify/${String(root)}/accept-loss`, { method: 'POST', body })
      expect([response.status, await response.text()]).toEqual([409, expect.stringContaining('has block')])
      await peers[0].ctl('verify', String(root))
      for (const peer of peers) await until(() => storesIntact(peer, root))
      await until(async () => (await peers[0].ctl('verify', String(root))).code === 0)
    })
  })
})
