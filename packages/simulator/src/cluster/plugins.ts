import { ClusterError } from '@ipfs-cluster/api'
import type { PeerOverrides } from '@ipfs-cluster/core'
import type { Timeline } from './timeline.ts'

/** Fails the run if a plugin fails. A peer would survive that, but the measurements would be misleading. */
export function watchPlugins({ allocator, informers }: PeerOverrides, timeline: Timeline): PeerOverrides {
  const report = (error: unknown): never => {
    if (error instanceof ClusterError && error.code === 'ERR_PLUGIN') timeline.fail('plugin', error.message)
    throw error
  }
  const watch =
    <Components, Method extends string, Plugin extends Record<Method, (...args: never[]) => Promise<unknown>>>(
      create: (components: Components) => Plugin,
      method: Method
    ) =>
    (components: Components): Plugin => {
      try {
        const plugin = create(components)
        const call = plugin[method]
        return Object.assign(plugin, { [method]: (...args: never[]) => call.apply(plugin, args).catch(report) })
      } catch (error) {
        return report(error)
      }
    }
  return {
    ...(allocator && { allocator: watch(allocator, 'allocate') }),
    ...(informers && { informers: informers.map((create) => watch(create, 'read')) })
  }
}
