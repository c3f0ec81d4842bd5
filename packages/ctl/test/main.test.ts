import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { describe, expect, it } from '@jest/globals'
import { SHARED_ENV } from '../../lib/cli-kit/test-suites/environment.ts'

const CID = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'
const COUNT = 20_000

/** Runs a shell script in which `ctl` is the program. */
async function shell(script: string, stdin = ''): Promise<{ status: number | null; stdout: string; stderr: string }> {
  const main = join(import.meta.dirname, '../src/main.ts')
  const ctlFunction = 'ctl() { "$NODE" --conditions=@ipfs-cluster/source "$MAIN" "$@"; }'
  const env = { ...SHARED_ENV, NODE: process.execPath, MAIN: main }
  const child = spawn('/bin/sh', ['-c', `${ctlFunction}; ${script}`], { env, stdio: 'pipe' })
  child.stdin.on('error', () => undefined).end(stdin)
  const stdout = ''
  const stderr = ''
  const result = { status: null as number | null, stdout, stderr }
  child.stdout.on('data', (text: Buffer) => (result.stdout += text.toString()))
  child.stderr.on('data', (text: Buffer) => (result.stderr += text.toString()))
  result.status = await new Promise((resolve) => child.on('close', resolve))
  return result
}

const longList = () => cannedPeer(() => ({ stream: new Array<object>(COUNT).fill({ cid: CID, name: 'x'.repeat(50) }) }))

describe('ipfs-cluster-ctl as a process', () => {
  it('writes a whole list to a pipe before it exits with an error', async () => {
    await using peer = await cannedPeer(() => ({ stream: new Array<object>(COUNT).fill({ cid: CID }), error: 'broke' }))
    const { status, stdout } = await shell(`ctl --host ${peer.host} pin ls; exit $?`)
    expect(status).toBe(2)
    expect(stdout.split('\n').filter((line) => line.startsWith(CID))).toHaveLength(COUNT)
    expect(stdout).toMatch(/Message: broke\n$/)
  })

  it('exits quietly when the pipe is closed', async () => {
    await using peer = await longList()
    const { status, stdout, stderr } = await shell(`{ ctl --host ${peer.host} pin ls; echo status $? >&2; } | head -1`)
    expect(status).toBe(0)
    expect(stdout.startsWith(CID)).toBe(true)
    expect(stdout.split('\n')).toHaveLength(2)
    expect(stderr).toBe('status 141\n')
  })

  it('does not read the standard input of a loop', async () => {
    await using peer = await cannedPeer(() => ({ document: { version: '1' } }))
    const { stdout } = await shell(`while read line; do ctl --host ${peer.host} version; echo $line; done`, 'a\nb\n')
    expect(stdout).toBe('1\na\n1\nb\n')
  })

  it('has an exit status for wrong command lines', async () => {
    const { status, stdout } = await shell('ctl --nope; echo $?; ctl frobnicate; echo $?; ctl pin >/dev/null; echo $?')
    expect(status).toBe(0)
    expect(stdout.split('\n').filter((line) => /^\d$/.test(line))).toEqual(['1', '3', '0'])
  })
})
