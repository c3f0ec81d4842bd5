import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { cannedPeer } from '../canned-peer.ts'
import { objectsOf, run } from '../run.ts'

describe('defaults of the global options', () => {
  let HOME: string
  beforeEach(() => {
    HOME = mkdtempSync(join(tmpdir(), 'ctl-home-'))
  })
  afterEach(() => rmSync(HOME, { recursive: true }))

  const config = (...words: string[]): ReturnType<typeof run> => run(['config', ...words], { HOME })

  it('apply if neither the command line nor the environment sets the option', async () => {
    await using peer = await cannedPeer(() => ({ document: { version: 'mine' } }))
    await using other = await cannedPeer(() => ({ document: { version: 'other' } }))
    expect(await config('set', 'host', peer.host)).toEqual({ status: 0, stdout: '', stderr: '' })
    await config('set', 'enc', 'json')
    expect((await run(['version'], { HOME })).stdout).toBe('{\n    "version": "mine"\n}\n')
    expect((await run(['--enc', 'text', '--host', other.host, 'version'], { HOME })).stdout).toBe('other\n')
    expect(objectsOf((await config('ls')).stdout)).toEqual([
      { option: 'host', value: peer.host },
      { option: 'encoding', value: 'json' }
    ])
    await config('rm', 'enc')
    expect((await run(['version'], { HOME })).stdout).toBe('mine\n')
  })

  it('are empty without a file, and in an empty file', async () => {
    expect(await config('ls')).toEqual({ status: 0, stdout: '', stderr: '' })
    expect(readdirSync(HOME)).toEqual([])
    await config('set', 'timeout', '5')
    writeFileSync(join(HOME, '.config/ipfs-cluster-ctl/config.json'), '')
    expect(await config('ls')).toEqual({ status: 0, stdout: '', stderr: '' })
  })

  it('are readable by the user only, and listed without credentials', async () => {
    await config('set', 'basic-auth', 'me:pass word')
    const file = join(HOME, '.config/ipfs-cluster-ctl/config.json')
    expect(statSync(file).mode & 0o777).toBe(0o600)
    expect((await config('ls')).stdout).toBe('OPTION      VALUE\nbasic-auth  <hidden>\n')
    expect((await config('ls', '--secrets')).stdout).toBe('OPTION      VALUE\nbasic-auth  me:pass word\n')
  })

  it.each([
    [['set', 'nope', 'x'], /^error : unknown option "nope"\. Valid options: host, context, secret, /],
    [['set', 'host'], /^error : specify an option and its value\n/],
    [['set', 'host', 'node1'], /^error : parsing host multiaddress: /],
    [['set', 'encoding', 'yaml'], /^error : unsupported encoding\n/],
    [['set', 'timeout', 'soon'], /^error : invalid value "soon" for flag -timeout: parse error\n/]
  ])('refuses %j', async (words, message) => {
    const { status, stdout, stderr } = await config(...words)
    expect({ status, stdout }).toEqual({ status: 1, stdout: '' })
    expect(stderr).toMatch(message)
    expect(readdirSync(HOME)).toEqual([])
  })

  it('reports a path that cannot be a directory or a file', async () => {
    writeFileSync(join(HOME, '.config'), '')
    const file = join(HOME, '.config/ipfs-cluster-ctl/config.json')
    const stderr = `error : open ${file}: not a directory\n`
    expect(await config('set', 'timeout', '5')).toEqual({ status: 1, stdout: '', stderr })
    rmSync(join(HOME, '.config'))
    mkdirSync(file, { recursive: true })
    for (const words of [['set', 'timeout', '5'], ['rm', 'timeout'], ['ls']]) {
      expect(await config(...words)).toEqual({
        status: 1,
        stdout: '',
        stderr: `error : open ${file}: is a directory\n`
      })
    }
  })

  it.each(['null', '[]', '"text"'])('refuses a file with %s', async (text) => {
    await config('set', 'timeout', '5')
    writeFileSync(join(HOME, '.config/ipfs-cluster-ctl/config.json'), text)
    const { status, stderr } = await run(['version'], { HOME })
    expect(status).toBe(1)
    expect(stderr).toMatch(/^error : reading .*config\.json: it is not a JSON object\. Correct or remove the file\.\n$/)
  })

  it('refuses a file that is not JSON', async () => {
    await config('set', 'timeout', '5')
    const file = join(HOME, '.config/ipfs-cluster-ctl/config.json')
    writeFileSync(file, '{')
    const { status, stderr } = await run(['version'], { HOME })
    expect(status).toBe(1)
    expect(stderr).toMatch(/^error : reading .*config\.json: .*\. Correct or remove the file/)
  })

  it('need a home directory', async () => {
    const { status, stderr } = await run(['config', 'set', 'timeout', '5'])
    expect({ status, stderr }).toEqual({
      status: 1,
      stderr: 'error : cannot locate the directory for saved defaults. Set HOME or XDG_CONFIG_HOME.\n'
    })
  })
})
