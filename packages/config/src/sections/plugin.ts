import { text } from '../schema/kinds.ts'
import { option, section } from '../schema/option.ts'
import type { ConfigOf, Section } from '../schema/option.ts'
import { anything } from '../settings.ts'

export type PluginConfig = ConfigOf<typeof allocatorPluginSection>

const options = {
  module: option(text, {
    default: '',
    doc: 'Path of an ECMAScript module, relative to the configuration directory.'
  }),
  options: option(anything, {
    default: null,
    absent: 'zero',
    written: 'filled',
    doc: 'Passed to the module.'
  })
}

export const allocatorPluginSection = pluginSection(
  'allocator',
  'A module that allocates pins to peers, instead of `balanced`.'
)

export const informerPluginSection = pluginSection('informer', 'A module that publishes a further metric.')

/** Section of a user's module. Error messages include the group, since both groups have a component `plugin`. */
function pluginSection(part: 'allocator' | 'informer', doc: string): Section<typeof options> {
  return section({
    key: `${part}.plugin`,
    env: `CLUSTER_${part.toUpperCase()}PLUGIN`,
    goStruct: 'jsonConfig',
    byHand: true,
    doc: `${doc} A Go peer ignores this section.`,
    options,
    checks: [
      {
        key: 'module',
        failure: ({ module }) => (module === '' ? `${part}.plugin.module is undefined` : undefined)
      }
    ]
  })
}
