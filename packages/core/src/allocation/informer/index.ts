/**
 * @packageDocumentation
 *
 * Measurements of this peer on which other peers base decisions: disk space, queued pins, tags, or the readings of a
 * plugin.
 *
 * @example
 * const informers = [diskInformer({ metricType: 'freespace' })({ ipfs }), tagsInformer({ tags: { region: 'eu' } })()]
 * for (const { name, value } of await informers[0].read()) console.log(name, value)
 */
export { diskInformer, withinBudget } from './disk.ts'
export type { DiskInformerComponents, DiskInformerInit } from './disk.ts'
export type { Informer, Reading } from './interface.ts'
export { numpinInformer } from './numpin.ts'
export type { NumpinInformerComponents, NumpinInformerInit } from './numpin.ts'
export { pinqueueInformer } from './pinqueue.ts'
export type { PinqueueInformerComponents, PinqueueInformerInit } from './pinqueue.ts'
export { pluginInformer } from './plugin.ts'
export type { PluginInformerComponents, PluginInformerInit } from './plugin.ts'
export { tagsInformer } from './tags.ts'
export type { TagsInformerInit } from './tags.ts'
