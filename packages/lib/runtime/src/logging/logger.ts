import type { LogLine } from '@ipfs-cluster/api'

/** Log of one component. Messages are single lines: what happened, and to what. */
export interface Logger {
  /** A failure that needs attention. */
  error(message: string): void
  /** A problem that does not stop the work. */
  warn(message: string): void
  /** A change of state. */
  info(message: string): void
  /** Details for troubleshooting. */
  debug(message: string): void
}

/** Creates a logger per component; its creator decides about destinations and levels. */
export interface ComponentLogger {
  forComponent(component: string): Logger
}

/** The log of a running peer, for troubleshooting. */
export interface PeerLog {
  /** Level of each component. */
  levels(): Readonly<Record<string, string>>

  /**
   * Changes levels until the peer stops. Omitted components keep their levels.
   *
   * @param levels - by component; `all` stands for all of them
   * @throws ClusterError `ERR_BAD_REQUEST` for an unknown component or level; nothing is changed then
   */
  setLevels(levels: Readonly<Record<string, unknown>>): void

  /**
   * The last lines, the oldest first.
   *
   * @param options - `follow` continues with new lines until the signal aborts
   */
  lines(options: { readonly follow: boolean; readonly signal: AbortSignal }): AsyncIterable<LogLine>
}

const silent = (): void => {}

/** Discards all messages: for tests, and for programs that use only a part of the library. */
export const nullLogger: ComponentLogger = {
  forComponent: () => ({ error: silent, warn: silent, info: silent, debug: silent })
}
