import type { AddedOutput, AddParams, TokenInfo } from '@ipfs-cluster/api'
import type { AddOptions } from '../../content/import/index.ts'
import type { CID } from 'multiformats/cid'
import type { AddEntry } from '../../content/import/interface.ts'
import { pinKey } from '../../state/codec/index.ts'
import type { PutRequestOptions } from '../../operations/requests/index.ts'
import type { UseCases } from '../use-cases.ts'

interface RequestedUpload extends Pick<AddOptions, 'signal' | 'beforePin'> {
  /** The user whose quotas apply. Undefined for an alias of the cluster. */
  user: string | undefined
  /** Must still be valid at the end of the upload. */
  token: TokenInfo | undefined
  /** Stores the pin request for a root. `roots` is the number of roots in the upload. */
  request: (root: CID, options: PutRequestOptions, roots: number) => Promise<unknown>
}

/** Adds content that pin requests keep, instead of a pin of an operator. */
export async function* uploadRequested(
  { adder, reservations, rates, tokens }: UseCases,
  entries: AsyncIterable<AddEntry>,
  params: AddParams,
  { user, token, request, signal, beforePin }: RequestedUpload
): AsyncGenerator<AddedOutput> {
  using reservation = user === undefined ? undefined : await reservations.reserve(user, token?.maxBytes)
  const counted = new Map<string, number>()
  yield* adder.add(entries, params, {
    signal,
    beforePin,
    onBlock: (bytes) => reservation?.grow(bytes),
    onSize: (root, bytes) => void counted.set(pinKey(root), bytes),
    async pinRoots(roots, allocations) {
      if (user !== undefined) await rates.consume('requests', user, roots.length, { signal })
      // From here on, the requests count toward the quota.
      reservation?.[Symbol.dispose]()
      if (token !== undefined) await tokens.recheck(token.id)
      for (const root of roots)
        await request(root, { allocations, bytes: counted.get(pinKey(root)), signal }, roots.length)
    }
  })
}
