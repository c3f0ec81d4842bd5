import { execFile } from 'node:child_process'
import type { ExecFileException } from 'node:child_process'
import { promisify } from 'node:util'
import { ownControlGroup } from '@ipfs-cluster/daemon'
import type { Logger } from '@ipfs-cluster/runtime'

type Env = Readonly<Record<string, string | undefined>>

/** Milliseconds after which a call to a systemd program times out. */
const TIMEOUT = 10_000

const FIX = 'add NotifyAccess=all to the [Service] section of the unit'

/**
 * Notifies systemd that the peer is ready, if the unit has `Type=notify`. Uses the program `systemd-notify`, since Node
 * has no Unix datagram sockets. By default, systemd drops the message of a child process unless that is privileged, and
 * the sender gets no error. Never rejects.
 *
 * @param group - control group of this process, which names its unit
 */
export async function notifySystemd(env: Env, log: Logger, group = ownControlGroup()): Promise<void> {
  if (!env['NOTIFY_SOCKET']) return
  const access = await notifyAccessOf(group, env)
  if (access === '') log.info(`notifying systemd from a child process. If the unit does not become active, ${FIX}`)
  else if (access !== 'all')
    log.warn(
      `systemd may ignore that the peer is ready and stop it, because the unit has NotifyAccess=${access}: ${FIX}`
    )
  try {
    await run('systemd-notify', ['--ready'], env)
    log.debug('notified systemd that the peer is ready')
  } catch (err) {
    const reason = reasonOf(err as ExecFileException)
    log.warn(`cannot notify systemd that the peer is ready (${reason}): set Type=exec in the unit file`)
  }
}

/** Returns the `NotifyAccess` setting of the unit; empty if unknown. */
async function notifyAccessOf(group: string, env: Env): Promise<string> {
  const unit = group.split('/').findLast((name) => name.endsWith('.service'))
  if (unit === undefined) return ''
  const manager = group.includes('/user@') ? '--user' : '--system'
  const access = await run('systemctl', [manager, 'show', '--property=NotifyAccess', '--value', '--', unit], env).catch(
    () => ''
  )
  // A unit with `none` has no notification socket, so the peer runs under another supervisor within that unit.
  return access === 'none' ? '' : access
}

async function run(program: string, args: string[], env: Env): Promise<string> {
  const { stdout } = await promisify(execFile)(program, args, { env: { ...env }, timeout: TIMEOUT })
  return stdout.trim()
}

function reasonOf({ code, stderr = '', message }: ExecFileException): string {
  return code === 'ENOENT' ? 'systemd-notify is not installed' : stderr.toString().trim() || message
}
