import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import type { Logger } from '@ipfs-cluster/runtime'
import { notifySystemd } from '../../src/daemon/systemd.ts'

let directory: string

beforeEach(async () => (directory = await mkdtemp(join(tmpdir(), 'service-systemd-'))))
afterEach(() => rm(directory, { recursive: true }))

/** Log messages, each after its level. */
async function logged(env: Record<string, string>, group = '/system.slice/peer.service'): Promise<string[]> {
  const lines: string[] = []
  const at = (level: string) => (message: string) => void lines.push(`${level} ${message}`)
  const log: Logger = { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') }
  await notifySystemd({ PATH: directory, ...env }, log, group)
  return lines
}

async function program(name: string, script: string): Promise<void> {
  const path = join(directory, name)
  await writeFile(path, `#!/bin/sh\n${script}\n`)
  await chmod(path, 0o755)
}

describe('notifySystemd', () => {
  const env = { NOTIFY_SOCKET: '/run/x' }

  it('runs systemd-notify, only if there is a socket', async () => {
    await program('systemctl', 'echo all')
    await program('systemd-notify', '[ "$1" = --ready ] && [ "$NOTIFY_SOCKET" = /run/x ]')
    expect(await logged({})).toEqual([])
    expect(await logged(env)).toEqual(['debug notified systemd that the peer is ready'])
  })

  it('names the line that a unit lacks', async () => {
    await program('systemctl', 'case "$*" in --user*" peer.service") echo exec ;; *) echo main ;; esac')
    expect((await logged(env))[0]).toMatch(/^warn .* has NotifyAccess=main: add NotifyAccess=all/)
    expect((await logged(env, '/user.slice/user@1.service/app.slice/peer.service'))[0]).toContain('NotifyAccess=exec')
    expect((await logged(env, '/'))[0]).toMatch(/^info .* add NotifyAccess=all/)
  })

  it('logs a failure with a fix', async () => {
    expect((await logged(env)).at(-1)).toContain('is not installed')
    await program('systemd-notify', 'echo no such socket >&2; exit 1')
    expect((await logged(env)).at(-1)).toBe(
      'warn cannot notify systemd that the peer is ready (no such socket): set Type=exec in the unit file'
    )
  })
})
