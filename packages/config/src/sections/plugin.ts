import { text } from '../schema/kinds.ts'
import { option, section } from '../schema/option.ts'
import type { ConfigOf, Section } from '../schema/option.ts'
import { anything } from '../settings.ts'

export type PluginConfig = ConfigOf<typeof allocatorPluginSection>

const options = {
  module: option(text, {
    default: '',
    doc: 'Path of the ECMAScript module that implements the plugin, relative to the peer directory.'
  }),
  options: option(anything, {
    default: null,
    absent: 'zero',
    written: 'filled',
    doc: 'Options that the peer passes to the plugin.'
  })
}

export const allocatorPluginSection = pluginSection(
  'allocator',
  'Configures a plugin that replaces the `balanced` allocator.'
)

export const informerPluginSection = pluginSection(
  'informer',
  'Configures a plugin that publishes an additional metric.'
)

/** Section of a user's module. Error messages include the group, since both groups contain a component `plugin`. */
function pluginSection(part: 'allocator' | 'informer', doc: string): Section<typeof options> {
  return section({
    key: `${part}.plugin`,
    env: `CLUSTER_${part.toUpperCase()}PLUGIN`,
    goStruct: 'jsonConfig',
    byHand: true,
    doc: `${doc} The Go release ignores this section.`,
    options,
    checks: [
      {
        key: 'module',
        failure: ({ module }) => (module === '' ? `${part}.plugin.module is undefined` : undefined)
      }
    ]
  })
}
