import { escapeControls } from '@ipfs-cluster/api'

/** A pin with its status on this peer. */
export interface ListedPin {
  readonly cid: string
  readonly name: string
  /** A status as in `ipfs-cluster-ctl`, or `offline` if the peer is not running. */
  readonly status: string
  /** The reason why the CID is not pinned; empty if there is no error. */
  readonly error: string
}

const STATUS_WIDTH = 20

/** Formats a line of the list as the Go release does. */
export function formatListedPin({ cid, name, status, error }: ListedPin): string {
  const reason = error === '' ? '' : ` (${escapeControls(error)})`
  return `${status.padEnd(STATUS_WIDTH)} ${cid} ${escapeControls(name)}${reason}`
}
