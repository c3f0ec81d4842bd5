import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import type { Logger } from '@ipfs-cluster/runtime'
import { notifySystemd } from '../../src/daemon/systemd.ts'

let directory: string

beforeEach(async () => (directory = await mkdtemp(join(tmpdir(), 'service-systemd-'))))
afterEach(() => rm(directory, { recursive: true }))

/** First log message; `nothing` without a socket. */
function loggedMessage(env: Record<string, string>): Promise<string> {
  return new Promise((resolve) => {
    const log: Logger = { debug: resolve, info: resolve, warn: resolve, error: resolve }
    notifySystemd(env, log)
    if (env['NOTIFY_SOCKET'] === undefined) resolve('nothing')
  })
}

async function program(script: string): Promise<void> {
  const path = join(directory, 'systemd-notify')
  await writeFile(path, `#!/bin/sh\n${script}\n`)
  await chmod(path, 0o755)
}

describe('notifySystemd', () => {
  it('runs systemd-notify, only if there is a socket', async () => {
    await program('[ "$1" = --ready ] && [ "$NOTIFY_SOCKET" = /run/x ]')
    expect(await loggedMessage({ PATH: `${directory}:/bin:/usr/bin` })).toBe('nothing')
    expect(await loggedMessage({ PATH: `${directory}:/bin:/usr/bin`, NOTIFY_SOCKET: '/run/x' })).toBe(
      'notified systemd that the peer is ready'
    )
  })

  it('logs a failure with a fix', async () => {
    await program('echo no such socket >&2; exit 1')
    expect(await loggedMessage({ PATH: `${directory}:/bin:/usr/bin`, NOTIFY_SOCKET: '/run/x' })).toBe(
      'cannot notify systemd that the peer is ready (no such socket): set Type=exec in the unit file'
    )
    expect(await loggedMessage({ PATH: '/nonexistent', NOTIFY_SOCKET: '/run/x' })).toContain('is not installed')
  })
})
