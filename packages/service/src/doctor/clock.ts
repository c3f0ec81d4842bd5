import { execFile } from 'node:child_process'
import { stat } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { fail, ok, warn } from './finding.ts'
import type { Finding, CheckContext } from './finding.ts'

/** Milliseconds by which the time of a file may be in the future. */
const TOLERANCE = 60_000

const ADVICE = 'Synchronize the clock, for example with NTP. Clock skew can make a peer appear to be down.'

/**
 * Checks that the clock is plausible, without asking a time server: it must not be earlier than the files of this
 * program and of the peer.
 */
export async function checkClock({ directory }: CheckContext): Promise<Finding[]> {
  const now = Date.now()
  const program = fileURLToPath(import.meta.url)
  for (const path of [program, directory.service, directory.identity, directory.peerstore]) {
    const written = (await stat(path).catch(() => undefined))?.mtimeMs ?? 0
    if (written <= now + TOLERANCE) continue
    return [
      fail(
        'clock',
        `the clock may be behind: the time is ${new Date(now).toISOString()}, but ${path} was modified later`,
        ADVICE
      )
    ]
  }
  if ((await isSynchronized()) === false) {
    return [warn('clock', `${new Date(now).toISOString()}; the clock is not synchronized`, ADVICE)]
  }
  return [ok('clock', new Date(now).toISOString())]
}

/** True if the clock is synchronized, according to systemd; undefined without systemd. */
async function isSynchronized(): Promise<boolean | undefined> {
  try {
    const { stdout } = await promisify(execFile)('timedatectl', ['show', '--property=NTPSynchronized', '--value'], {
      timeout: 2000
    })
    return stdout.trim() === '' ? undefined : stdout.trim() === 'yes'
  } catch {
    return undefined
  }
}
