import { resolve as resolvePath } from '@ipfs-cluster/dag/read'
import type { CID } from 'multiformats/cid'
import { base36 } from 'multiformats/bases/base36'
import { KuboError } from '../../errors.ts'
import type { Command, ReadContext, RpcContext } from '../context.ts'

const ONLINE_ONLY = "this action must be run in online mode, try running 'ipfs daemon' first"

/** `resolve` for a path that starts with a CID. */
export const resolveContent: Command<ReadContext> = {
  args: { name: 'name', min: 1, max: 1 },
  options: { recursive: 'bool', r: '=recursive', dhtrc: 'int', dhtt: 'string' },
  async run({ blocksOf, args: [path = ''], read, reply, options, encode }) {
    const { cid, remainder } = await resolvePath(blocksOf(path), path, read)
    // Encoded like the CID in the request, unless it has the option `cid-base`.
    const text = options.has('cid-base') ? encode(cid) : sameForm(path, cid)
    await reply.once({ Path: ['', 'ipfs', text, ...remainder].join('/') })
  }
}

/** `resolve`: resolves any content path. */
export const resolve: Command = {
  ...resolveContent,
  async run(context) {
    const [given = ''] = context.args
    await resolveContent.run({ ...context, args: [isName(given) ? await resolveName(context, given) : given] })
  }
}

/** `name/resolve`: resolves a name, by default that of this node. */
export const nameResolve: Command = {
  args: { name: 'name', min: 0, max: 1 },
  options: {
    recursive: 'bool',
    r: '=recursive',
    nocache: 'bool',
    n: '=nocache',
    stream: 'bool',
    s: '=stream',
    'dht-record-count': 'int',
    dhtrc: '=dht-record-count',
    'dht-timeout': 'string',
    dhtt: '=dht-timeout'
  },
  async run(context) {
    const [name = context.node.identity.peerId] = context.args
    await context.reply.once({ Path: await resolveName(context, isName(name) ? name : `/ipns/${name}`) })
  }
}

/** @throws KuboError if there is no such name, or this node does not resolve names */
async function resolveName(context: RpcContext, name: string): Promise<string> {
  const { names } = context.node
  if (names === undefined || context.read.offline === true) throw cannotResolve(context)
  return names.resolve(name.replace(/^ipns:(\/\/)?/, '/ipns/'), { signal: context.signal })
}

function isName(path: string): boolean {
  return /^(\/ipns\/|ipns:)/.test(path)
}

function cannotResolve({ node, read }: RpcContext): KuboError {
  const isOffline = node.swarm === undefined || read.offline === true
  return new KuboError(
    isOffline ? ONLINE_ONLY : 'could not resolve name: only nodes with the profile "online" resolve names'
  )
}

/** Encodes a CID with the version and base of the first CID of the path, if possible. */
function sameForm(path: string, cid: CID): string {
  const root = path.replace(/^(\/ip(fs|ld)\/|ip(fs|ld):(\/\/)?)/, '').split('/', 1)[0] ?? ''
  if (root.startsWith('Qm')) return cid.toString()
  return root.startsWith('k') ? cid.toV1().toString(base36) : cid.toV1().toString()
}
