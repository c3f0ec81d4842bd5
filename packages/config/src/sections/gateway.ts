import { isIP } from 'node:net'
import { ALIAS_NAME, newJsonMap, quote, tryParseCid } from '@ipfs-cluster/api'
import type { JsonObject } from '@ipfs-cluster/api'
import { goMap } from '../schema/go-type.ts'
import { bool, choice, list } from '../schema/kinds.ts'
import type { Kind } from '../schema/kinds.ts'
import { group, option } from '../schema/option.ts'

const SERVE_MODES = ['auto', 'pinned', 'any'] as const

const HOST_NAME = /^(?=.{1,253}$)[a-z\d_-]{1,63}(\.[a-z\d_-]{1,63})*$/
const ALIAS_TARGET = /^alias:(?:[\w.@+-]+:)?(.+)$/
const PATH_TARGET = /^\/(ipfs|ipns)\/([\w.-]+)(\/\P{Cc}*)?$/u

const sites: Kind<Record<string, string>> = {
  go: { ...goMap, fromEnv: sitesFromEnv },
  allowed: 'an object that maps host names to "alias:NAME", "/ipfs/CID" or "/ipns/NAME"',
  read: (json) => ({ ...(json as Record<string, string>) }),
  write: (value) => Object.assign(newJsonMap(), value)
}

/** The options in `ipfs_node.gateway`. */
export const gatewayGroup = group({
  serve: option<(typeof SERVE_MODES)[number]>(choice(SERVE_MODES, 'ipfs_node.gateway.serve is invalid'), {
    default: 'auto',
    written: 'changed',
    failure: (reason) => reason,
    doc:
      'Selects the content that the gateway serves. With `pinned`, it serves only the content of the cluster. With ' +
      '`any`, it fetches and caches any CID. `auto` means `pinned` if the gateway listens beyond loopback, if ' +
      '`hosts` is set, or if the request has a `Forwarded` or `X-Forwarded-For` header. Otherwise, it means `any`.'
  }),
  hosts: option(sites, {
    default: {},
    written: 'changed',
    check: (value) => hostsProblem('hosts', Object.keys(value)) ?? targetsProblem(Object.values(value)),
    doc:
      'Websites by host name, such as `{"www.example.org": "alias:www"}`. Each host serves only its own site. In ' +
      'the environment variable, write `www.example.org:alias:www`, and separate the entries with commas.'
  }),
  subdomain_hosts: option(list, {
    default: [],
    written: 'changed',
    check: (value) => hostsProblem('subdomain_hosts', value),
    doc:
      'Host names that act as subdomain gateways. They redirect `HOST/ipfs/CID` to `CID.ipfs.HOST`, so that ' +
      'browsers give each CID its own origin.'
  }),
  trustless_only: option(bool, {
    default: false,
    written: 'changed',
    doc:
      'If true, the gateway sends only responses that clients can verify, such as blocks and CAR files. This ' +
      'option does not apply to the websites in `hosts`.'
  }),
  cross_origin: option(bool, {
    default: false,
    written: 'changed',
    doc:
      'If true, any web page can read content from the gateway of a private node, under any host name. A node is ' +
      'private unless it has the `online` profile and no swarm key. The websites in `hosts` are always readable.'
  }),
  allowed_hosts: option(list, {
    default: [],
    written: 'changed',
    doc:
      'Host names under which the gateway of a private node serves `/ipfs/` paths. `localhost` and IP addresses are ' +
      'always allowed. The check protects against DNS rebinding. Use `*` to allow all names.'
  })
})

/** Parses `HOST:TARGET,HOST:TARGET`. Unlike in the maps of the Go release, values can contain colons. */
function sitesFromEnv(text: string): JsonObject {
  const map = newJsonMap()
  for (const entry of text.trim() === '' ? [] : text.split(',')) {
    const [host = '', ...target] = entry.trim().split(':')
    if (target.length === 0) throw new Error(`invalid map item: ${quote(entry)}. Write HOST:TARGET`)
    map[host] = target.join(':')
  }
  return map
}

function hostsProblem(key: string, hosts: readonly string[]): string | undefined {
  const invalid = hosts.find((host) => !HOST_NAME.test(host) || isIP(host) !== 0)
  if (invalid === undefined) return undefined
  return `ipfs_node.gateway.${key}: ${quote(invalid)} is invalid. Use a lowercase DNS name without a port or wildcard`
}

function targetsProblem(targets: readonly string[]): string | undefined {
  const invalid = targets.find((target) => !isTarget(target))
  return invalid === undefined ? undefined : `ipfs_node.gateway.hosts: the target ${quote(invalid)} is invalid`
}

function isTarget(target: string): boolean {
  const [, namespace, root = '', path = ''] = PATH_TARGET.exec(target) ?? []
  if (namespace === undefined) return ALIAS_NAME.test(ALIAS_TARGET.exec(target)?.[1] ?? '')
  return !path.split('/').includes('..') && (namespace === 'ipns' || tryParseCid(root) !== undefined)
}
