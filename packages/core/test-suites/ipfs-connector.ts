import { emptyPin } from '@ipfs-cluster/api'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { hash } from 'node:crypto'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import * as Digest from 'multiformats/hashes/digest'
import type { Pin } from '@ipfs-cluster/api'
import type { Block, IpfsConnector } from '@ipfs-cluster/core/ipfs'

/** A connector whose node has no other users. */
export interface IpfsConnectorSetup {
  connector: IpfsConnector
  /** True if the node does not support `dag/import`, and so ignores the `pin` flag of blocks. */
  lacksImport?: boolean
  /** Stops connector and node. */
  close: () => Promise<void>
}

/** Creates a raw block with this text. */
export function rawBlock(text: string): Block {
  const data = Buffer.from(text)
  return { cid: CID.createV1(raw.code, Digest.create(0x12, hash('sha256', data, 'buffer'))), data }
}

/**
 * Conformance tests for implementations of IpfsConnector.
 *
 * @param setup - creates a connector to a running node
 */
export function ipfsConnectorSuite(name: string, setup: () => Promise<IpfsConnectorSetup>): void {
  describe(`${name} is an IpfsConnector`, () => {
    let connector: IpfsConnector
    let close: () => Promise<void>
    let lacksImport: boolean
    // This prefix keeps the blocks distinct from blocks that earlier runs may have left in the node.
    const unique = `${process.pid}-${Date.now()}`
    const blockOf = (text: string): Block => rawBlock(`${unique} ${text}`)

    beforeAll(async () => {
      ;({ connector, close, lacksImport = false } = await setup())
    })

    afterAll(async () => {
      await close()
    })

    const stored = async (text: string): Promise<Pin> => {
      const block = blockOf(text)
      await connector.putBlocks([block])
      return emptyPin(block.cid)
    }

    it('returns the identity of its node', async () => {
      await connector.ready({ signal: AbortSignal.timeout(5000) })
      const { id, addresses, error } = await connector.id()
      expect(id).toMatch(/^(12D3KooW|Qm)/)
      expect(Array.isArray(addresses)).toBe(true)
      expect(error).toBe('')
    })

    it('stores and returns blocks', async () => {
      const blocks = Array.from({ length: 300 }, (_, i) => blockOf(`block ${i} ${'x'.repeat(i * 10)}`))
      await connector.putBlocks(blocks)
      for (const { cid, data } of [blocks[0]!, blocks[150]!, blocks[299]!]) {
        expect(Buffer.compare(await connector.getBlock(cid), data)).toBe(0)
      }
    })

    it('stores a large block', async () => {
      const block = blockOf('large'.padEnd(1024 * 1024, '.'))
      await connector.putBlocks([block])
      expect((await connector.getBlock(block.cid)).length).toBe(block.data.length)
    })

    it('accepts no blocks', async () => {
      await connector.putBlocks([])
    })

    it('fails with the error of the source of blocks', async () => {
      const reason = new Error('no more blocks')
      const blocks = async function* (): AsyncGenerator<Block> {
        yield blockOf('before the end')
        throw reason
      }
      await expect(connector.putBlocks(blocks())).rejects.toBe(reason)
    })

    it('pins stored blocks, if the node supports it', async () => {
      const plain = blockOf('no root')
      const root = { ...blockOf('root'), pin: true }
      await connector.putBlocks([plain, root])
      expect(await connector.pinStatus(emptyPin(plain.cid))).toBe('unpinned')
      expect(await connector.pinStatus(emptyPin(root.cid))).toBe(lacksImport ? 'unpinned' : 'recursive')
    })

    it('pins recursively, and unpins', async () => {
      const pin = await stored('recursive')
      expect(await connector.pinStatus(pin)).toBe('unpinned')
      await connector.pin(pin)
      expect(await connector.pinStatus(pin)).toBe('recursive')
      await connector.pin(pin)
      await connector.unpin(pin.cid)
      expect(await connector.pinStatus(pin)).toBe('unpinned')
    })

    it('pins directly', async () => {
      const pin: Pin = { ...(await stored('direct')), mode: 'direct', maxDepth: 0 }
      await connector.pin(pin)
      expect(await connector.pinStatus(pin)).toBe('direct')
      await connector.unpin(pin.cid)
    })

    it('can abort the pin of a missing block, and pins it once it is stored', async () => {
      const block = blockOf('not there yet')
      const abort = new AbortController()
      const pinned = connector.pin(emptyPin(block.cid), { signal: abort.signal }).then(
        () => 'pinned',
        (err: unknown) => err
      )
      const reason = new Error('aborted')
      setTimeout(() => abort.abort(reason), 200)
      const outcome = await pinned
      // An offline node fails at once.
      if (outcome !== reason && outcome !== 'pinned') expect(outcome).toMatchObject({ code: 'ERR_IPFS' })
      await connector.putBlocks([block])
      await connector.pin(emptyPin(block.cid))
      expect(await connector.pinStatus(emptyPin(block.cid))).toBe('recursive')
    })

    it('removes only unpinned blocks', async () => {
      const blocks = Array.from({ length: 150 }, (_, i) => blockOf(`to be deleted ${i}`))
      await connector.putBlocks(blocks)
      await connector.removeBlocks([...blocks, blockOf('never stored')].map(({ cid }) => cid))
      const first = blocks[0]!.cid
      const last = blocks.at(-1)!.cid
      for (const cid of [first, last]) {
        await expect(connector.getBlock(cid, { isLocal: true })).rejects.toMatchObject({ code: 'ERR_IPFS' })
      }
      const pin = await stored('pinned')
      await connector.pin(pin)
      await expect(connector.removeBlocks([pin.cid])).rejects.toMatchObject({ code: 'ERR_IPFS' })
      expect(await connector.getBlock(pin.cid)).toHaveLength(blockOf('pinned').data.length)
    })

    it('ignores the unpin of a missing pin', async () => {
      await connector.unpin(blockOf('never pinned').cid)
    })

    it('updates an existing pin', async () => {
      const from = await stored('update from')
      const to: Pin = { ...(await stored('update to')), pinUpdate: from.cid }
      await connector.pin(from)
      await connector.pin(to)
      expect(await connector.pinStatus(from)).toBe('recursive')
      expect(await connector.pinStatus(to)).toBe('recursive')
    })

    it('adds a pin if the pin to update is missing', async () => {
      const to: Pin = { ...(await stored('update without source')), pinUpdate: blockOf('no such source').cid }
      await connector.pin(to)
      expect(await connector.pinStatus(to)).toBe('recursive')
    })

    it('lists pins by type', async () => {
      const recursive = await stored('listed recursive')
      const direct: Pin = { ...(await stored('listed direct')), mode: 'direct', maxDepth: 0 }
      await connector.pin(recursive)
      await connector.pin(direct)
      const list = async (types: ('recursive' | 'direct')[]): Promise<Map<string, string>> => {
        const pins = new Map<string, string>()
        for await (const batch of connector.pins(types)) {
          for (const { cid, status } of batch) pins.set(cid, status)
        }
        return pins
      }
      const both = await list(['recursive', 'direct'])
      expect(both.get(recursive.cid.toString())).toBe('recursive')
      expect(both.get(direct.cid.toString())).toBe('direct')
      const one = await list(['direct'])
      expect(one.has(recursive.cid.toString())).toBe(false)
      expect(one.get(direct.cid.toString())).toBe('direct')
      const cids = [direct, recursive].map(({ cid }) => cid.toString())
      expect([...(await connector.findPins('recursive', cids))]).toEqual(cids.slice(1))
    })

    it('can stop in the middle of a list', async () => {
      await connector.pin(await stored('one of the list'))
      for await (const _ of connector.pins(['recursive'])) break
      expect((await connector.id()).id).not.toBe('')
    })

    it('returns the error of the node', async () => {
      const missing = blockOf('missing').cid
      const signal = AbortSignal.timeout(500)
      const error: unknown = await connector.getBlock(missing, { signal }).catch((err: unknown) => err)
      if (error !== signal.reason) expect(error).toMatchObject({ code: 'ERR_IPFS' })
    })

    it('returns the size of the repository', async () => {
      const { repoSize, storageMax } = await connector.repoStat()
      expect(typeof repoSize).toBe('bigint')
      expect(storageMax).toBeGreaterThan(0n)
    })

    it('resolves a CID to itself', async () => {
      const { cid } = blockOf('anything')
      expect((await connector.resolve(`/ipfs/${cid.toString()}`)).equals(cid)).toBe(true)
      expect((await connector.resolve(cid.toString())).equals(cid)).toBe(true)
    })

    it('rejects invalid paths', async () => {
      await expect(connector.resolve('/ipfs/x')).rejects.toMatchObject({ code: 'ERR_BAD_REQUEST' })
      await expect(connector.resolve('/ipfs/')).rejects.toMatchObject({ code: 'ERR_BAD_REQUEST' })
    })

    it('lists connected nodes', async () => {
      expect(Array.isArray(await connector.swarmPeers())).toBe(true)
    })

    it('collects garbage', async () => {
      const pinned = await stored('pinned through a collection')
      await connector.pin(pinned)
      const loose = await stored('not pinned')
      const removed = new Set<string>()
      for await (const { key, error } of connector.repoGc()) {
        expect(error).toBe('')
        if (key !== null) removed.add(Buffer.from(key.multihash.bytes).toString('hex'))
      }
      expect(removed.has(Buffer.from(loose.cid.multihash.bytes).toString('hex'))).toBe(true)
    })

    it('fails with the reason of an aborted signal', async () => {
      const reason = new Error('aborted')
      await expect(connector.repoStat({ signal: AbortSignal.abort(reason) })).rejects.toBe(reason)
      await expect(connector.putBlocks([blockOf('late')], { signal: AbortSignal.abort(reason) })).rejects.toBe(reason)
    })
  })
}
