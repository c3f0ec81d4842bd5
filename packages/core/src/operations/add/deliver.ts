/**
 * Delivers the blocks of an upload to one holder.
 *
 * The block stream of the Go release passes each block through both peers, with MessagePack and two ciphers. If both
 * run the embedded node, the blocks take a transfer between the nodes instead:
 *
 * 1. The holder makes its node open the transfer. If it cannot, all blocks take the block stream.
 * 2. This peer passes the blocks to its own node, which forwards them without storing them.
 * 3. Only roots take the block stream, which ends once the holder has confirmed all other blocks. The holder then pins
 *    the roots provisionally, as after any upload.
 *
 * Each holder has its own transfer, so it fails alone, and can receive other blocks than the others.
 */
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { ClusterError } from '@ipfs-cluster/api'
import { sizeOf } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'
import { abortable, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { BlockQueue } from '../../content/import/index.ts'
import type { BlockTransfers, IpfsConnector, Transfer, TransferState } from '../../ipfs/index.ts'
import type { Member } from '../../members/member.ts'
import { MIN_TRANSFER_BYTES, TRANSFER_END_TIMEOUT, TRANSFER_ERROR_DELAY, TRANSFER_OPEN_TIMEOUT } from './defaults.ts'

/** Estimated cost of a block besides its bytes, so that many tiny blocks count as a large upload. */
const BLOCK_OVERHEAD = 1024

export interface DeliveryComponents {
  /** The IPFS node of this peer. */
  ipfs: Pick<IpfsConnector, 'id' | 'transfers'>
  /** The remote peer that receives the blocks. */
  holder: Pick<Member, 'putBlocks' | 'receiveBlocks'>
}

interface OpenTransfer extends Transfer {
  /** The remaining states that the holder reports for the transfer. */
  states: AsyncIterator<TransferState>
}

/** Like `Member.putBlocks`: resolves once all blocks are durable on the holder, and its roots are pinned there. */
export async function deliver(
  { ipfs, holder }: DeliveryComponents,
  source: AsyncIterable<Block> | Iterable<Block>,
  options: AbortOptions = {}
): Promise<void> {
  const { transfers } = ipfs
  if (transfers === undefined || holder.receiveBlocks === undefined) return holder.putBlocks(source, options)
  const { blocks, isLarge } = await peek(source)
  if (!isLarge) return holder.putBlocks(blocks, options)

  const ended = new AbortController()
  const signal = options.signal === undefined ? ended.signal : AbortSignal.any([options.signal, ended.signal])
  const roots = new BlockQueue(MIN_TRANSFER_BYTES)
  try {
    const transfer = await open({ ipfs, holder }, signal).catch(() => undefined)
    if (transfer === undefined) {
      ended.abort()
      return await holder.putBlocks(blocks, options)
    }
    const sending = send(transfers, transfer, withoutRoots(blocks, roots), signal)
    await Promise.all([sending.then(() => roots.end()), holder.putBlocks(roots, { signal })])
    // This read ends the protection from garbage collection, which the pins have taken over.
    await transfer.states.next().catch(() => {})
  } catch (err) {
    roots.fail(err)
    throw err
  } finally {
    ended.abort()
  }
}

/** Reads the first blocks, to determine whether the upload is large. @returns all blocks, including the first ones */
async function peek(
  source: AsyncIterable<Block> | Iterable<Block>
): Promise<{ blocks: AsyncIterable<Block>; isLarge: boolean }> {
  const rest = concat(source)
  const first: Block[] = []
  for (let bytes = 0; bytes < MIN_TRANSFER_BYTES;) {
    const next = await rest.next()
    if (next.done === true) return { blocks: concat(first), isLarge: false }
    first.push(next.value)
    bytes += sizeOf(next.value) + BLOCK_OVERHEAD
  }
  return { blocks: concat(first, rest), isLarge: true }
}

async function* concat(...sources: (AsyncIterable<Block> | Iterable<Block>)[]): AsyncGenerator<Block, void, undefined> {
  // Each source is dropped after its end, so that the first blocks do not stay in memory.
  while (sources.length > 0) yield* sources.shift() ?? []
}

/** @returns undefined if the holder does not run the embedded node */
function open({ ipfs, holder }: DeliveryComponents, signal: AbortSignal): Promise<OpenTransfer | undefined> {
  return withDeadline(TRANSFER_OPEN_TIMEOUT, signal, async (opening) => {
    const id = randomUUID()
    const { id: node } = await ipfs.id({ signal: opening })
    const states = holder.receiveBlocks?.({ node, id }, { signal })[Symbol.asyncIterator]()
    if (states === undefined) return undefined
    const opened = await abortable(states.next(), { signal: opening })
    return opened.done === false ? { node: opened.value.node, id, states } : undefined
  })
}

/** Resolves once the holder has stored all blocks. */
async function send(
  transfers: BlockTransfers,
  { states, ...transfer }: OpenTransfer,
  blocks: AsyncIterable<Block>,
  signal: AbortSignal
): Promise<void> {
  const confirmation = states.next()
  const sending = transfers.send(transfer, blocks, { signal }).catch(async (err: unknown) => {
    // This side sees only a reset, whereas the holder reports the cause, such as a full disk. The delay lets the error
    // of the holder win the race below.
    await sleep(TRANSFER_ERROR_DELAY, undefined, { signal })
    throw err
  })
  const sent = await Promise.race([sending, confirmation.then(() => sending)])
  const state = await withDeadline(TRANSFER_END_TIMEOUT, signal, (end) => abortable(confirmation, { signal: end }))
  const stored = state.done === true ? undefined : state.value.stored
  if (stored !== sent) throw new ClusterError('ERR_BLOCK_PUT', `the peer stored ${stored ?? 'none'} of ${sent} blocks`)
}

async function* withoutRoots(blocks: AsyncIterable<Block>, roots: BlockQueue): AsyncGenerator<Block, void, undefined> {
  for await (const block of blocks) {
    if (block.pin === true) await roots.push(block)
    else yield block
  }
}
