import { stringify } from '@ipfs-cluster/api'
import { variablesOf } from '../env.ts'
import type { Section } from './option.ts'

/** Documentation of an option. */
export interface OptionDoc {
  /** Keys from the section on, separated by dots. */
  key: string
  /** Name of the environment variable. */
  env: string
  allowed: string
  /** The default as JSON; `made by init` if it differs between peers. */
  default: string
  doc: string
}

/** Documentation of all options of a section, for the reference pages. */
export function describeSection(section: Section): OptionDoc[] {
  return [...variablesOf(section)].map(({ name, path, option }) => ({
    key: [section.key, ...path].join('.'),
    env: name,
    allowed: option.range === undefined ? option.kind.allowed : `${option.kind.allowed}, ${option.range}`,
    default: typeof option.default === 'function' ? 'made by init' : stringify(option.kind.write(option.default)),
    doc: option.doc
  }))
}
