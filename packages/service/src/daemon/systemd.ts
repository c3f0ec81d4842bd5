import { execFile } from 'node:child_process'
import type { ExecFileException } from 'node:child_process'
import type { Logger } from '@ipfs-cluster/runtime'

/** Milliseconds after which the notification is given up. */
const TIMEOUT = 10_000

/**
 * Notifies systemd that the peer is ready, if the unit has `Type=notify`. Uses the program `systemd-notify`, since Node
 * has no Unix datagram sockets.
 */
export function notifySystemd(env: Readonly<Record<string, string | undefined>>, log: Logger): void {
  const socket = env['NOTIFY_SOCKET'] ?? ''
  if (socket === '') return
  execFile('systemd-notify', ['--ready'], { env: { ...env }, timeout: TIMEOUT }, (err, _stdout, stderr) => {
    if (err === null) log.debug('notified systemd that the peer is ready')
    else
      log.warn(
        `cannot notify systemd that the peer is ready (${reasonOf(err, stderr)}): set Type=exec in the unit file`
      )
  })
}

function reasonOf(err: ExecFileException, stderr: string): string {
  if (err.code === 'ENOENT') return 'systemd-notify is not installed'
  return stderr.trim() === '' ? err.message : stderr.trim()
}
