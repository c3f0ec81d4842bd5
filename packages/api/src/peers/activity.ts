import { absentable, integer, list, text, word } from '../json/codec.ts'
import { peerId, time } from '../json/kinds.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** Periods for which a peer keeps samples. */
export const TREND_RANGES = ['hour', 'day'] as const
export type TrendRange = (typeof TREND_RANGES)[number]

/**
 * Figures of the cluster or of one peer during a short interval. `pins`, `bytes` and `written` are the last values of
 * the interval, and the other figures are its maxima. A figure is omitted if it is unknown.
 */
export interface TrendSample extends Infer<typeof TrendSample> {}
export const TrendSample = struct('TrendSample', {
  /** Time of the last measurement in the interval. */
  time: field('time', time),
  /** Number of pins in the pinset. For a peer, the number of pins and shards that are allocated to it. */
  pins: optional('pins', absentable(integer)),
  /** Size of the IPFS repositories in bytes. The figure of the cluster covers the trusted peers that report it. */
  bytes: optional('bytes', absentable(integer)),
  /**
   * Bytes by which these repositories have grown since the first sample. The rate of this value is the write
   * throughput.
   */
  written: optional('written', absentable(integer)),
  /** Number of pins and unpins that are queued or in progress, on the same peers. */
  queued: optional('queued', absentable(integer)),
  /** Number of pins and unpins that failed and will be retried, on the same peers. */
  failed: optional('failed', absentable(integer)),
  /**
   * Number of trusted peers that `bytes`, `queued` and `failed` do not cover, because the peer or its IPFS node is
   * down, or because it runs the Go release. If present, these figures are lower bounds.
   */
  omitted: optional('omitted', absentable(integer)),
  /**
   * Number of pins that are known to lack a replica or shard. Omitted for a peer, and instead of 0 while the health of
   * any pin is unknown.
   */
  degraded: optional('degraded', absentable(integer))
})

/** Recent figures, which the contacted peer keeps in memory. There are no samples from before its start. */
export interface Trends extends Infer<typeof Trends> {}
export const Trends = struct('Trends', {
  /** The samples, oldest first. */
  samples: field('samples', list(TrendSample))
})

/** A change in the cluster that the contacted peer has observed. */
export interface TimelineEntry extends Infer<typeof TimelineEntry> {}
export const TimelineEntry = struct('TimelineEntry', {
  /** Time when the peer observed the change. */
  time: field('time', time),
  /** Subject of the change. */
  kind: field('kind', word('check', 'peer', 'alias', 'erasure')),
  /** `ok` marks a recovery, and `info` a change that is neither a problem nor a recovery. */
  severity: field('severity', word('info', 'ok', 'warning', 'critical')),
  /** Human-readable description of the change. */
  text: field('text', text),
  /** IDs of the affected peers, at most 10. */
  peers: optional('peers', list(peerId))
})
