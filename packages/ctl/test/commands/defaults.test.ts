import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { objectsOf, run } from '../run.ts'

describe('defaults of the global options', () => {
  let HOME: string
  beforeEach(() => {
    HOME = mkdtempSync(join(tmpdir(), 'ctl-home-'))
  })
  afterEach(() => rmSync(HOME, { recursive: true }))

  const defaults = (...words: string[]): ReturnType<typeof run> => run(['context', 'defaults', ...words], { HOME })

  it('apply if neither the command line nor the environment sets the option', async () => {
    await using peer = await cannedPeer(() => ({ document: { version: 'mine' } }))
    await using other = await cannedPeer(() => ({ document: { version: 'other' } }))
    expect(await defaults('host', peer.host)).toEqual({ status: 0, stdout: '', stderr: '' })
    await defaults('enc', 'json')
    expect((await run(['version'], { HOME })).stdout).toBe('{\n    "version": "mine"\n}\n')
    expect((await run(['--enc', 'text', '--host', other.host, 'version'], { HOME })).stdout).toBe('other\n')
    expect(objectsOf((await defaults()).stdout)).toEqual([
      { option: 'host', value: peer.host },
      { option: 'encoding', value: 'json' }
    ])
    await defaults('--cancel', 'enc')
    expect((await run(['version'], { HOME })).stdout).toBe('mine\n')
  })

  it('have a token that yields to a password on the command line', async () => {
    await using peer = await cannedPeer(() => (request, response) => {
      response.end(JSON.stringify({ version: request.headers.authorization }))
    })
    await defaults('token', 'saved')
    const version = (...flags: string[]): ReturnType<typeof run> =>
      run(['--host', peer.host, '--force-http', ...flags, 'version'], { HOME })
    expect((await version()).stdout).toBe('Bearer saved\n')
    expect((await version('--basic-auth', 'a:b')).stdout).toBe(`Basic ${btoa('a:b')}\n`)
  })

  it('are empty without a file, and in an empty file', async () => {
    expect(await defaults()).toEqual({ status: 0, stdout: '', stderr: '' })
    expect(readdirSync(HOME)).toEqual([])
    await defaults('timeout', '5')
    writeFileSync(join(HOME, '.config/ipfs-cluster-ctl/config.json'), '')
    expect(await defaults()).toEqual({ status: 0, stdout: '', stderr: '' })
  })

  it('are readable by the user only, and listed without credentials', async () => {
    await defaults('basic-auth', 'me:pass word')
    const file = join(HOME, '.config/ipfs-cluster-ctl/config.json')
    expect(statSync(file).mode & 0o777).toBe(0o600)
    expect((await defaults()).stdout).toBe('OPTION      VALUE\nbasic-auth  <hidden>\n')
    expect((await defaults('--secrets')).stdout).toBe('OPTION      VALUE\nbasic-auth  me:pass word\n')
  })

  it.each([
    [['nope', 'x'], /^error : unknown option "nope"\. Valid options: host, context, secret, /],
    [['host'], /^error : specify an option and its value, or /],
    [['--cancel'], /^error : specify an option and its value, or /],
    [['--cancel', 'enc', 'json'], /^error : specify an option and its value, or /],
    [['--secrets', 'enc', 'json'], /^error : --secrets applies only to the list/],
    [['host', 'node1'], /^error : parsing host multiaddress: /],
    [['encoding', 'yaml'], /^error : unsupported encoding\n/],
    [['timeout', 'soon'], /^error : invalid value "soon" for flag -timeout: parse error\n/]
  ])('refuses %j', async (words, message) => {
    const { status, stdout, stderr } = await defaults(...words)
    expect({ status, stdout }).toEqual({ status: 1, stdout: '' })
    expect(stderr).toMatch(message)
    expect(readdirSync(HOME)).toEqual([])
  })

  it('reports a path that cannot be a directory or a file', async () => {
    writeFileSync(join(HOME, '.config'), '')
    const file = join(HOME, '.config/ipfs-cluster-ctl/config.json')
    const stderr = `error : open ${file}: not a directory\n`
    expect(await defaults('timeout', '5')).toEqual({ status: 1, stdout: '', stderr })
    rmSync(join(HOME, '.config'))
    mkdirSync(file, { recursive: true })
    for (const words of [['timeout', '5'], ['--cancel', 'timeout'], []]) {
      expect(await defaults(...words)).toEqual({
        status: 1,
        stdout: '',
        stderr: `error : open ${file}: is a directory\n`
      })
    }
  })

  it.each(['null', '[]', '"text"'])('refuses a file with %s', async (text) => {
    await defaults('timeout', '5')
    writeFileSync(join(HOME, '.config/ipfs-cluster-ctl/config.json'), text)
    const { status, stderr } = await run(['version'], { HOME })
    expect(status).toBe(1)
    expect(stderr).toMatch(/^error : reading .*config\.json: it is not a JSON object\. Correct or remove the file\.\n$/)
  })

  it('refuses a file that is not JSON', async () => {
    await defaults('timeout', '5')
    const file = join(HOME, '.config/ipfs-cluster-ctl/config.json')
    writeFileSync(file, '{')
    const { status, stderr } = await run(['version'], { HOME })
    expect(status).toBe(1)
    expect(stderr).toMatch(/^error : reading .*config\.json: .*\. Correct or remove the file/)
  })

  it('need a home directory', async () => {
    const { status, stderr } = await run(['context', 'defaults', 'timeout', '5'])
    expect({ status, stderr }).toEqual({
      status: 1,
      stderr: 'error : cannot locate the directory for saved defaults. Set HOME or XDG_CONFIG_HOME.\n'
    })
  })
})
