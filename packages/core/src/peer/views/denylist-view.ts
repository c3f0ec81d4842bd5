import { plainReason } from '@ipfs-cluster/api'
import { pinKey } from '../../state/codec/index.ts'
import type { CID } from 'multiformats/cid'
import type { Gate } from '../../access/admission/gate.ts'
import { spellingsOf } from '../../access/denylist/index.ts'
import type { ClusterDenylist } from '../../access/denylist/index.ts'
import type { ClusterContent } from '../../content/content.ts'
import type { Cluster } from '../interface.ts'
import type { UseCases } from '../use-cases.ts'
import { reads } from './bound-methods.ts'

/**
 * The denylist as one caller sees it.
 *
 * @param unpin - admits and audits each removal for that caller
 */
export function denylistView(
  { denials, consensus, owners, trash }: UseCases,
  { call }: Gate,
  unpin: Cluster['unpin']
): ClusterDenylist {
  return {
    ...reads(denials, 'list', 'export', 'checkPath'),
    async add(cid, { reason, unpin: unpins = false, signal } = {}) {
      // The denial comes first, so that no user can pin the content again between the two steps.
      const spellings = [...spellingsOf(cid)]
      const denial = await call({ kind: 'deny', cid }, { signal }, async () => {
        // A dry run raises the refusal of an unpin before the denial is stored.
        for (const each of unpins ? spellings : [])
          if (await consensus.state.has(each)) await unpin(each, { force: true, dryRun: true, signal })
        return denials.add(cid, reason)
      })
      const pins: CID[] = []
      for (const each of spellings) if (await consensus.state.has(each)) pins.push(each)
      if (!unpins) return { denial, unpinned: [], pinned: pins }
      const purges = await trash.takeDown(cid, spellings, async (each) => {
        // A request can arrive before its pin, so a CID with owners is unpinned even if it has no pin.
        if ((await consensus.state.has(each)) || (await owners.exist(pinKey(each)))) await unpin(each, { force: true })
      })
      const errors = purges.flatMap(({ peer, peername, error }) =>
        error === '' ? [] : `${peername || peer}: ${plainReason(error)}`
      )
      return { denial, unpinned: pins, pinned: [], ...(errors.length > 0 && { errors }) }
    },
    remove: (cid, options) => call({ kind: 'remove-denial', cid }, options, () => denials.remove(cid))
  }
}

/** The content without its denied blocks. Repair and conversion read all blocks, so they do not use this view. */
export function contentView({ content, denials, losses }: UseCases): ClusterContent {
  return {
    ...reads(content, 'rebuildBlock', 'fetchThroughBridge'),
    open: (root, options) => denials.guard(losses.guard(content.open(root, options))),
    async openIncomplete(root, options) {
      const source = await content.openIncomplete(root, options)
      return source && denials.guard(source)
    }
  }
}
