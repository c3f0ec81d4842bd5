import { DEFAULT_METRIC_TTL } from './defaults.ts'
import type { Informer } from './interface.ts'

/** Settings of the tags informer: section `informer.tags` of service.json. */
export interface TagsInformerInit {
  /**
   * Milliseconds for which a reading is valid.
   *
   * @default 30_000
   */
  metricTtl?: number
  /** Tag values by name, for example `region` or `rack`. */
  tags?: Readonly<Record<string, string>> | null
}

export interface TagsInformerComponents {
  /** Returns the tags that override the configured ones. @default none */
  assignedTags?: () => Readonly<Record<string, string>>
}

/** Publishes user-defined tags, by which the allocator spreads pins over groups of peers. */
export function tagsInformer(init: TagsInformerInit = {}): (components?: TagsInformerComponents) => Informer {
  const { metricTtl = DEFAULT_METRIC_TTL, tags } = init
  return ({ assignedTags } = {}) => ({
    name: 'tags',
    ttl: metricTtl,
    read: async () =>
      Object.entries({ ...tags, ...assignedTags?.() }).map(([key, value]) => ({
        name: `tag:${key}`,
        value,
        partitionable: true
      }))
  })
}
