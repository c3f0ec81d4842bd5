import { networkInterfaces } from 'node:os'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { messageOf } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import { proxyFor } from '@ipfs-cluster/runtime/proxy'
import { readSystemFile } from './port-holder.ts'

/**
 * The threads that a peer and its embedded node need, with a reserve. Node hangs without a message if it cannot create
 * a thread.
 */
const MIN_TASKS = 64

/**
 * Reports the restrictions of a systemd unit that the Go release tolerates but Node does not, and logs the outbound
 * proxies. The launcher scripts report the restrictions that prevent Node from starting.
 *
 * @throws ExitError if the network interfaces cannot be listed, which libp2p requires
 */
export function checkSandbox(env: Io['env'], log: Logger): void {
  try {
    networkInterfaces()
  } catch (cause) {
    throw ExitError.during('listing the network interfaces', cause, [
      'The peer needs netlink sockets. In its systemd unit, add AF_NETLINK to RestrictAddressFamilies=.'
    ])
  }
  const limits = {
    TasksMax: readSystemFile(`/sys/fs/cgroup${ownControlGroup()}/pids.max`),
    LimitNPROC: /^Max processes\s+(\d+)/m.exec(readSystemFile('/proc/self/limits'))?.[1] ?? ''
  }
  for (const [setting, text] of Object.entries(limits)) {
    const limit = Number.parseInt(text)
    if (limit < MIN_TASKS)
      log.warn(
        `the peer can hang, because it is limited to ${limit} threads: set ${setting}=${MIN_TASKS} or higher in its systemd unit`
      )
  }
  for (const scheme of ['http', 'https']) logProxy(scheme, env, log)
}

/** Path of the control group of this process, such as `/system.slice/ipfs-cluster.service`; empty if unknown. */
export function ownControlGroup(): string {
  return /^0::(.*)$/m.exec(readSystemFile('/proc/self/cgroup'))?.[1] ?? ''
}

function logProxy(scheme: string, env: Io['env'], log: Logger): void {
  try {
    const proxy = proxyFor(`${scheme}://example.invalid`, env)
    if (proxy !== undefined)
      log.info(
        `sending ${scheme}:// requests through ${proxy.url.host} (${proxy.variable}), except as listed in NO_PROXY`
      )
  } catch (err) {
    // An invalid proxy causes only a warning: only the requests that need the proxy fail, and many peers send none.
    log.warn(messageOf(err))
  }
}
