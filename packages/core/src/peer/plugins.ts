import { ClusterError } from '@ipfs-cluster/api'
import type { PluginConfig, ServiceConfig } from '@ipfs-cluster/config'
import { loadPlugin } from '@ipfs-cluster/runtime'
import type { PluginInit } from '@ipfs-cluster/runtime'
import { resolve } from 'node:path'
import { pluginAllocator } from '../allocation/allocator/index.ts'
import { pluginInformer } from '../allocation/informer/index.ts'
import { allocatorInitFromConfig } from './from-config.ts'
import type { PeerOverrides } from './init.ts'

/** Origin of a configuration. */
export interface ConfigOrigin {
  /** Peer directory, to which module paths are relative. */
  directory: string
  /** URL that the configuration was fetched from. */
  source?: string | undefined
}

/**
 * Loads the plugins that a configuration names.
 *
 * @throws ClusterError `ERR_PLUGIN`, also if the configuration was fetched from a URL: its author must not run code
 * here
 */
export async function loadPlugins(
  config: ServiceConfig,
  origin: ConfigOrigin
): Promise<Pick<PeerOverrides, 'allocator' | 'informers'>> {
  const overrides: Pick<PeerOverrides, 'allocator' | 'informers'> = {}
  if (config.allocator.plugin !== undefined) {
    const plugin = pluginOf('allocator', config.allocator.plugin, origin)
    const make = await loadPlugin(plugin)
    overrides.allocator = pluginAllocator({ ...allocatorInitFromConfig(config), plugin, make })
  }
  if (config.informer.plugin !== undefined) {
    const plugin = pluginOf('informer', config.informer.plugin, origin)
    overrides.informers = [pluginInformer({ plugin, make: await loadPlugin(plugin) })]
  }
  return overrides
}

function pluginOf(part: 'allocator' | 'informer', { module, options }: PluginConfig, origin: ConfigOrigin): PluginInit {
  if (origin.source !== undefined) {
    throw new ClusterError(
      'ERR_PLUGIN',
      `${part} plugin ${module}: plugins are not allowed in the remote configuration from ${origin.source}`
    )
  }
  return { part, module, options: options ?? {}, path: resolve(origin.directory, module) }
}
