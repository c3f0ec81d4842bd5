import type { PeerId } from '@ipfs-cluster/api'
import type { ComponentLogger } from '@ipfs-cluster/runtime'

/** A quoted command, which must stay usable, or a peer ID that is neither part of an address nor follows its name. */
const QUOTED_OR_PEER_ID = /"[^"]*"|(?<![\w/(=])(12D3KooW\w{44}|Qm\w{44})\b/g

/** Messages of the Go release that contain a peer ID. Scripts may match them. */
const GO_MESSAGE = /^(?: +- |Peer (?:added|removed) )/

/** The Go release's warning about a peer that is down. The name can only follow it. */
const GO_ALERT = /^metric alert for .*: Peer: (\w+)\.$/

/**
 * Replaces the ID of each known peer with `NAME (ID)`, in all but debug messages. Components and libraries that handle
 * only IDs therefore need no way to look up names.
 *
 * @param nameOf - returns the ID of a peer whose name is not known
 */
export function namedPeersLogger(logger: ComponentLogger, nameOf: (peer: PeerId) => string): ComponentLogger {
  const label = (text: string, id: PeerId | undefined): string => {
    const name = id && nameOf(id)
    return name === id ? text : `${name} (${id})`
  }
  const named = (message: string): string => {
    const [, down] = GO_ALERT.exec(message) ?? []
    if (down !== undefined) return nameOf(down) === down ? message : `${message} Name: ${nameOf(down)}.`
    return GO_MESSAGE.test(message) ? message : message.replace(QUOTED_OR_PEER_ID, label)
  }
  return {
    forComponent(component) {
      const log = logger.forComponent(component)
      return {
        error: (message) => log.error(named(message)),
        warn: (message) => log.warn(named(message)),
        info: (message) => log.info(named(message)),
        debug: (message) => log.debug(message)
      }
    }
  }
}
