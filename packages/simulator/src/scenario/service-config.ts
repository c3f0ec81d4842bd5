import { formatGoDuration } from '@ipfs-cluster/api'
import { defaultServiceConfig, formatServiceConfig, parseServiceConfig } from '@ipfs-cluster/config'
import type { ServiceConfig } from '@ipfs-cluster/config'
import { deepmergeCustom } from 'deepmerge-ts'
import type { Scenario } from './scenario.ts'

/** Merges objects deeply. A later list replaces an earlier one. */
export const merge = deepmergeCustom({ mergeArrays: false })

/**
 * Returns the configuration that all peers share: the defaults of `init`, with automatic repair.
 *
 * @throws ConfigError if the `config` of the scenario is invalid
 */
export function serviceConfigOf(scenario: Scenario): ServiceConfig {
  const { consensus, rmin, rmax, repairAfter, trashRetention, allocator, config } = scenario
  const defaults = JSON.parse(formatServiceConfig(defaultServiceConfig({ consensus, datastore: 'leveldb' }))) as object
  const settings = {
    cluster: {
      secret: '07'.repeat(32),
      replication_factor_min: rmin,
      replication_factor_max: rmax,
      trash_retention: formatGoDuration(trashRetention),
      disable_repinning: false,
      repair: { after: formatGoDuration(repairAfter), rebuild_shards_after: formatGoDuration(repairAfter) }
    },
    ...(allocator !== undefined && { allocator: { plugin: { module: allocator } } })
  }
  const document = merge(defaults, settings, config) as unknown as { consensus: Record<string, unknown> }
  // A scenario can have settings for both kinds of consensus.
  document.consensus = { [consensus]: document.consensus[consensus] }
  return parseServiceConfig(JSON.stringify(document), 'config')
}

/** Returns the plugins of a scenario, named as in their errors. */
export function pluginsOf(scenario: Scenario): string[] {
  const config = serviceConfigOf(scenario)
  return (['allocator', 'informer'] as const).flatMap((kind) => {
    const { plugin } = config[kind]
    return plugin === undefined ? [] : `${kind} plugin ${plugin.module}`
  })
}
