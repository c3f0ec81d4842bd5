import { splitIpfsPath } from '@ipfs-cluster/api'
import { resolve as resolvePath } from '@ipfs-cluster/dag/read'
import type { CID } from 'multiformats/cid'
import { base36 } from 'multiformats/bases/base36'
import { DeniedError, KuboError } from '../../errors.ts'
import { NOT_ONLINE } from '../../names/errors.ts'
import type { Names } from '../../names/names.ts'
import { parseTimeout } from '../context.ts'
import type { Command, ReadContext, RpcContext } from '../context.ts'
import type { OptionSpecs } from '../options.ts'
import { unsupported } from '../unsupported.ts'

/**
 * Kubo's defaults, which its CLI sends with every request. The timeout, in milliseconds, is also the limit of
 * {@link Names}.
 */
const RECORD_COUNT = 16
const DHT_TIMEOUT = 60_000

const NAME_OPTIONS: OptionSpecs = {
  recursive: 'bool',
  r: '=recursive',
  'dht-record-count': 'int',
  dhtrc: '=dht-record-count',
  'dht-timeout': 'string',
  dhtt: '=dht-timeout'
}

/** `resolve` for a path that starts with a CID. */
export const resolveContent: Command<ReadContext> = {
  args: { name: 'name', min: 1, max: 1 },
  options: NAME_OPTIONS,
  async run({ blocksOf, args: [path = ''], read, reply, options, encode }) {
    const { cid, remainder } = await resolvePath(blocksOf(path), path, read)
    // The result is encoded like the CID in the request, unless the option `cid-base` is set.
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

/** `name/resolve`: resolves a name, by default this node's peer ID. */
export const nameResolve: Command = {
  args: { name: 'name', min: 0, max: 1 },
  // Names are never read from the cache here, and the only result of a stream is the final one.
  options: { ...NAME_OPTIONS, nocache: 'bool', n: '=nocache', stream: 'bool', s: '=stream' },
  async run(context) {
    const [name = context.node.identity.peerId] = context.args
    await context.reply.once({ Path: await resolveName(context, isName(name) ? name : `/ipns/${name}`) })
  }
}

/** Lets a command take `/ipns/` paths as arguments. Names come from the cache, and must not be on a denylist. */
export function withNames(command: Command): Command {
  return {
    ...command,
    async run(context) {
      const { node, signal } = context
      const onName = (name: string, segments: string[]): void => {
        if (node.denylist.deniesName(name, segments.join('/'))) throw new DeniedError(`/ipns/${name}`)
      }
      const args: string[] = []
      for (const arg of context.args) {
        args.push(isName(arg) ? (await namesOf(context).lookup(namePath(arg), { signal, onName })).path : arg)
      }
      await command.run({ ...context, args })
    }
  }
}

/** @throws KuboError if there is no such name, this node does not resolve names, or it cannot apply an option */
async function resolveName(context: RpcContext, name: string): Promise<string> {
  const { options } = context
  if (options.bool('recursive') === false) {
    throw unsupported('--recursive=false', 'it always resolves a name to a CID. Omit the option')
  }
  if ((options.int('dht-record-count') ?? RECORD_COUNT) !== RECORD_COUNT) {
    throw unsupported('--dht-record-count', 'it decides how many records it needs. Omit the option')
  }
  const timeout = options.has('dht-timeout') ? parseTimeout(options.text('dht-timeout')) : DHT_TIMEOUT
  if (timeout === 0 || timeout > DHT_TIMEOUT) {
    throw unsupported('this --dht-timeout', 'it waits for one minute at most. Use a shorter timeout')
  }
  const signal = AbortSignal.any([context.signal, AbortSignal.timeout(Math.ceil(timeout))])
  return namesOf(context).resolve(namePath(name), { signal })
}

function isName(path: string): boolean {
  return /^(\/ipns\/|ipns:)/.test(path)
}

/** Normalizes `ipns://NAME/a/../b` to `/ipns/NAME/b`. */
function namePath(path: string): string {
  return ['', ...splitIpfsPath(path)].join('/')
}

/** @throws KuboError if this node or this request cannot resolve names */
function namesOf({ node: { names }, read }: RpcContext): Names {
  if (read.offline === true) throw new KuboError('could not resolve name: this needs the network. Omit --offline')
  if (names !== undefined) return names
  throw new KuboError(NOT_ONLINE)
}

/** Encodes a CID with the version and base of the first CID of the path, if possible. */
function sameForm(path: string, cid: CID): string {
  const root = path.replace(/^(\/ip(fs|ld)\/|ip(fs|ld):(\/\/)?)/, '').split('/', 1)[0] ?? ''
  if (root.startsWith('Qm')) return cid.toString()
  return root.startsWith('k') ? cid.toV1().toString(base36) : cid.toV1().toString()
}
