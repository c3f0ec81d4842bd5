import { stringify } from '@ipfs-cluster/api'
import type { Environment } from './env.ts'
import { keysOf } from './schema/json-keys.ts'
import { COMPONENTS } from './layout.ts'
import type { ServiceConfig } from './layout.ts'
import { camel, eachOption, envName } from './schema/option.ts'
import { redactValue } from './redact.ts'
import { valueOf } from './service-config.ts'

/** A setting of a peer. */
export interface Setting {
  /** Keys in service.json, separated by dots. */
  readonly key: string
  /** JSON on one line. */
  readonly value: string
  readonly isSecret: boolean
  /** `default`, the file or URL with the line, or the environment variable. */
  readonly origin: string
  /** Description of the setting, in Markdown. */
  readonly doc: string
}

/** Sources of a configuration. */
export interface ConfigOrigin {
  readonly document: { readonly name: string; readonly text: string }
  readonly env: Environment
  /** Disables the redaction of client secrets, and of the credentials and queries in URLs. @default false */
  readonly withSecrets?: boolean
}

/** All settings of a peer with their origins, in the order of the file. */
export function* settingsOf(
  config: ServiceConfig,
  { document, env, withSecrets = false }: ConfigOrigin
): Generator<Setting> {
  const lines = new Map([...keysOf(document.text)].map(({ path, line }) => [path.join('.').toLowerCase(), line]))
  for (const component of COMPONENTS) {
    const values = valueOf(config, component)
    if (values === undefined) continue
    for (const [path, option] of eachOption(component.section.options)) {
      if (option.written === 'never') continue
      const key = [...component.path, ...path].join('.')
      const variable = envName(component.section.env, path)
      const line = lines.get(key)
      const fileOrigin = line === undefined ? 'default' : `${document.name}:${line}`
      const json = option.kind.write(memberAt(values, path))
      yield {
        key,
        value: stringify(withSecrets ? json : redactValue(json)),
        isSecret: option.hidden === true,
        origin: env[variable] === undefined ? fileOrigin : `environment ${variable}`,
        doc: option.doc
      }
    }
  }
}

function memberAt(values: Record<string, unknown>, path: readonly string[]): unknown {
  return path.reduce<unknown>((below, key) => (below as Record<string, unknown>)[camel(key)], values)
}
