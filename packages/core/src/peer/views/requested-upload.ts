import type { AddedOutput, AddParams, TokenInfo } from '@ipfs-cluster/api'
import { changesFor } from '../../access/user-rates.ts'
import type { AddOptions } from '../../content/import/index.ts'
import type { CID } from 'multiformats/cid'
import type { AddEntry } from '../../content/import/interface.ts'
import { pinKey } from '../../state/codec/index.ts'
import type { PutRequestOptions } from '../../operations/requests/index.ts'
import type { Credit } from '../../operations/requests/quotas.ts'
import type { UseCases } from '../use-cases.ts'

interface RequestedUpload extends Pick<AddOptions, 'signal' | 'beforePin' | 'memory' | 'inspectBlock' | 'base'> {
  /** The user whose quotas apply. Undefined for an alias of the cluster. */
  user: string | undefined
  /** The token of the caller, which must still be valid at the end of the upload. */
  token: TokenInfo | undefined
  /** Usage that `request` frees if the upload does not fit otherwise. @default none */
  credit?: Credit
  /** Stores the pin request for a root, and resolves to a warning. `roots` is the number of roots in the upload. */
  request: (root: CID, options: PutRequestOptions, roots: number) => Promise<string | undefined>
}

/** Adds content that pin requests keep, instead of a pin of an operator. */
export async function* uploadRequested(
  { adder, reservations, rates, tokens, recentUploads }: UseCases,
  entries: AsyncIterable<AddEntry>,
  params: AddParams,
  { user, token, credit, request, signal, beforePin, memory, inspectBlock, base }: RequestedUpload
): AsyncGenerator<AddedOutput> {
  await using reservation = user === undefined ? undefined : await reservations.reserve(user, token?.maxBytes, credit)
  const counted = new Map<string, number | undefined>()
  const pinned: CID[] = []
  const warnings = new Set<string | undefined>()
  let rootCount = 0
  let expected = 0
  let hasUnrelated = false
  const outputs = adder.add(entries, params, {
    signal,
    async beforePin(roots) {
      expected = new Set(roots.map(pinKey)).size
      // A CAR reports all of its roots at the end, so they are counted toward the quota here as well.
      reservation?.countRoots(expected)
      await beforePin?.(roots)
    },
    memory,
    inspectBlock,
    base,
    onRoot() {
      if (reservation === undefined) return
      rootCount++
      reservation.countRoots(rootCount)
    },
    onBlock: (bytes) => reservation?.grow(bytes),
    onSize(root, bytes, isUnrelated) {
      counted.set(pinKey(root), bytes)
      hasUnrelated ||= isUnrelated
    },
    async pinRoots(roots, allocations) {
      if (user !== undefined) await rates.consume('requests', user, roots.length * changesFor(params), { signal })
      // From here on, the requests count toward the quota, so the reservation is released.
      reservation?.release()
      if (token !== undefined) await tokens.recheck(token.id)
      for (const root of roots)
        warnings.add(await request(root, { allocations, bytes: counted.get(pinKey(root)), signal }, roots.length))
      // A root without a count has missing or unrelated blocks, so it prevents the call of `keep`.
      pinned.push(...roots.filter((root) => counted.has(pinKey(root))))
      if (pinned.length === expected && !hasUnrelated) await reservation?.keep(pinned)
    }
  })
  for await (const output of outputs) {
    if (user !== undefined && output.cid !== null && token?.scope === 'deploy')
      recentUploads.add(token.user, output.cid)
    yield withWarnings(output, warnings)
  }
}

/** Moves the warnings that have come up since the previous output to this one. */
export function withWarnings(output: AddedOutput, warnings: Set<string | undefined>): AddedOutput {
  if (warnings.size === 0) return output
  const warning = [...warnings].filter(Boolean).join('; ') || undefined
  warnings.clear()
  return { ...output, warning }
}
