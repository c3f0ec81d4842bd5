import { controlWarning } from '@ipfs-cluster/api'
import { editDistance } from '@ipfs-cluster/api/edit-distance'
import { plainLine } from '@ipfs-cluster/runtime'
import { variablesOf } from './env.ts'
import type { Environment } from './env.ts'
import { COMPONENTS } from './layout.ts'
import type { Component, ServiceConfig } from './layout.ts'
import { valueOf } from './service-config.ts'

/** Variables of the identity, and of `ipfs-cluster-ctl`, which often shares the environment of a peer. */
const OTHER_VARIABLES = [
  'CLUSTER_ID',
  'CLUSTER_PRIVATEKEY',
  'CLUSTER_CREDENTIALS',
  'CLUSTER_TOKEN',
  'CLUSTER_KEY_FILE',
  'CLUSTER_IMPORT_AUTH',
  'CLUSTER_IMPORT_GATEWAY_AUTH'
]

/** Variables of the programs and the container image, whose prefix is easily shortened to `CLUSTER_`. */
const PROGRAM_VARIABLES = ['PATH', 'LOG_LEVEL', 'CONSENSUS', 'DATASTORE'].map((name) => `IPFS_CLUSTER_${name}`)

const FIX = 'Unset the variable, or add the section if this peer needs it'

/** Maximum number of characters of a name that are compared. */
const MAX_NAME = 128

interface Variable {
  name: string
  /**
   * The normalized names that users may confuse with this variable: its name, its path in service.json, and the bare
   * key.
   */
  spellings: string[]
  component?: Component
}

/**
 * Reports each `CLUSTER_*` variable without effect: an unknown one with the nearest valid name, or one whose section is
 * absent. Also reports control characters in values. Notices never contain values, which may be secrets.
 */
export function environmentNotices(config: ServiceConfig, env: Environment): string[] {
  const known = new Map(allVariables().map((variable) => [variable.name, variable]))
  const names = Object.keys(env).filter(
    (name) =>
      env[name] !== undefined && (/^CLUSTER_/i.test(name) || known.has(name) || known.has(name.replace(/^IPFS_/, '')))
  )
  return names.sort().flatMap((name) => {
    const subject = `environment variable ${plainLine(name)}`
    if (!known.has(name))
      return [`${subject} is unknown and ignored; the nearest valid name is ${nearest(name, [...known.values()])}`]
    const component = known.get(name)?.component
    if (component === undefined || valueOf(config, component) !== undefined)
      return controlWarning(name, env[name]) ?? []
    return [`${subject} is ignored: the configuration has no ${component.path.join('.')} section. ${FIX}`]
  })
}

function allVariables(): Variable[] {
  return [
    ...[...OTHER_VARIABLES, ...PROGRAM_VARIABLES].map((name) => ({ name, spellings: [normalize(name)] })),
    ...COMPONENTS.flatMap((component) =>
      Array.from(variablesOf(component.section), ({ name, path }) => ({
        name,
        component,
        spellings: [name, [...component.path, ...path].join(''), path.join('')].map(normalize)
      }))
    )
  ]
}

function nearest(unknown: string, variables: readonly Variable[]): string {
  const wanted = normalize(unknown.slice(0, MAX_NAME))
  const exact = variables.find(({ spellings }) => spellings[0] === wanted)
  if (exact !== undefined) return exact.name
  let best = { name: '', distance: Infinity }
  for (const { name, spellings } of variables) {
    for (const [rank, spelling] of spellings.entries()) {
      if (Math.abs(wanted.length - spelling.length) >= best.distance) continue
      // The rank only breaks ties.
      const distance = editDistance(wanted, spelling) + rank / spellings.length
      if (distance < best.distance) best = { name, distance }
    }
  }
  return best.name
}

function normalize(name: string): string {
  return name.toUpperCase().replace(/^(?:IPFS_)?CLUSTER_|[^A-Z0-9]/g, '')
}
