import { peerIdFromString } from '@libp2p/peer-id'
import { KuboError } from '../../errors.ts'
import type { Command } from '../context.ts'

/**
 * `cluster/members`, which Kubo does not have: names IPFS nodes of the cluster. They count as members for 30 minutes. With
 * `trusted`, they are asked for blocks first, and are served first when capacity is scarce.
 */
export const clusterMembers: Command = {
  args: { name: 'peerid', min: 1 },
  options: { trusted: 'bool' },
  async run({ node, args, options, reply }) {
    for (const id of args.map(canonicalId)) node.swarm?.addMember(id, options.bool('trusted') === true)
    await reply.end()
  }
}

/** `cluster/network`, which Kubo does not have: responds with the `Problems` of the node by name. */
export const clusterNetwork: Command = {
  async run({ node, reply }) {
    const gcSuspended = node.repo.restored.isSet ? 'the index was rebuilt, so pins may be missing' : undefined
    await reply.once({ Problems: { ...node.networkProblems(), ...(await node.hosting.problems()), gcSuspended } })
  }
}

function canonicalId(text: string): string {
  try {
    return peerIdFromString(text).toString()
  } catch (cause) {
    throw new KuboError(`invalid peer id ${JSON.stringify(text)}`, { cause, rpcCode: 1 })
  }
}
