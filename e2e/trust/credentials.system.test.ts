/** Checks each row of the table of credentials in docs/concepts/security.md. */
import { randomBytes, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { parseInvitation } from '@ipfs-cluster/core/internal-do-not-import/peer'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { Webhook } from 'standardwebhooks'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { clientOf } from '../harness/client.ts'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { Program, runProgram } from '../harness/process.ts'
import type { Outcome } from '../harness/process.ts'
import { until } from '../harness/until.ts'
import { accept, invite, localCtl, tryCtl, untilHealthy } from './production.shared.ts'

const ENV = { CLUSTER_PEERWATCHINTERVAL: '1s' }
const EMBEDDED = { ipfsPort: undefined }
const AUDIENCE = 'https://cluster.example.org'
const REVOKED = 'the invitation was revoked'

/** After many failed logins from one address, a peer responds with 429 instead of 401. */
const REFUSALS = [401, 429]

/** A peer with the flags that log in to it. Without flags, `ipfs-cluster-ctl` uses the local socket. */
type Login = readonly [peer: Peer, ...flags: string[]]

interface Invitation {
  id: string
  token: string
}

interface Config {
  access: object
  api: { restapi: object }
  cluster: { secret: string }
  ipfs_connector: { ipfshttp: { auth_secret: string } }
}

function withToken(peer: Peer, token: string): Login {
  return [peer, '--host', peer.rest, '--token', token]
}

function configOf(peer: Peer): Config {
  return JSON.parse(readFileSync(join(peer.directory, 'peer/service.json'), 'utf8')) as Config
}

function configure(peer: Peer, change: (config: Config) => unknown): void {
  const config = configOf(peer)
  change(config)
  writeFileSync(join(peer.directory, 'peer/service.json'), JSON.stringify(config))
}

function idOf(token: string): string {
  return token.split('_')[1] ?? ''
}

async function statusOf(url: string, authorization: string, method = 'GET'): Promise<number> {
  const response = await fetch(url, { method, headers: { authorization } })
  await response.body?.cancel()
  return response.status
}

async function untilAccepted(peers: readonly Peer[], token: string): Promise<void> {
  for (const { rest } of peers) await until(async () => (await statusOf(`${rest}/whoami`, `Bearer ${token}`)) === 200)
}

async function untilRefused(peers: readonly Peer[], token: string): Promise<void> {
  for (const { rest } of peers)
    await until(async () => REFUSALS.includes(await statusOf(`${rest}/whoami`, `Bearer ${token}`)))
}

/** The line of a command's output that contains a text; empty if there is none. */
async function lineOf(peer: Peer, command: string, wanted: string): Promise<string> {
  return (await localCtl(peer, ...command.split(' '))).split('\n').find((line) => line.includes(wanted)) ?? ''
}

async function untilLine(peer: Peer, command: string, wanted: string, pattern: RegExp): Promise<void> {
  let line = ''
  const lineMatches = async (): Promise<boolean> => {
    line = await lineOf(peer, command, wanted)
    return pattern.test(line)
  }
  await until(lineMatches).catch((cause: unknown) => {
    throw new Error(`"${command}" prints "${line}" for ${wanted}, which does not match ${pattern}`, { cause })
  })
}

async function overviewOf(peer: Peer, id: string): Promise<{ trust: string; invited_by?: string } | undefined> {
  const overview = JSON.parse(await localCtl(peer, '--enc=json', 'overview')) as {
    peers: { id: string; trust: string }[]
  }
  return overview.peers.find((each) => each.id === id)
}

async function createInvitation(login: Login, ...flags: string[]): Promise<Invitation> {
  return JSON.parse(await localCtl(...login, '--enc=json', 'peers', 'invite', ...flags)) as Invitation
}

/** Runs `init` for a peer that never starts, in a new directory below that of another peer. */
async function initDormant(beside: Peer, ...flags: string[]): Promise<Outcome & { id: string }> {
  const path = join(beside.directory, randomUUID())
  const outcome = await runProgram(join(OUR_BINS, 'ipfs-cluster-service'), ['--config', path, 'init', ...flags])
  const identity = outcome.code === 0 ? readFileSync(join(path, 'identity.json'), 'utf8') : '{"id":""}'
  return { ...outcome, id: (JSON.parse(identity) as { id: string }).id }
}

/** @returns the ID of the new peer, which never starts */
async function redeem(beside: Peer, { token }: Invitation): Promise<string> {
  const { id, ...outcome } = await initDormant(beside, '--join', token)
  expect(outcome).toMatchObject({ code: 0 })
  return id
}

async function expectRefusal(beside: Peer, { token }: Invitation, reason: string): Promise<void> {
  expect(await initDormant(beside, '--join', token)).toMatchObject({ code: 1, stderr: expect.stringContaining(reason) })
}

/** The arguments of the commands that `user rm` and `token rm --all-of` suggest. */
function suggestionsOf({ stderr }: Outcome): string[] {
  return Array.from(stderr.matchAll(/^ +ipfs-cluster-ctl (.*)$/gm), ([, command = '']) => command).sort()
}

for (const consensus of ['crdt', 'raft']) {
  const init = ['--production', '--consensus', consensus]

  needs('oidc-provider').describe(`the credentials of a production cluster with ${consensus}`, () => {
    const cluster = new TestCluster({ env: { ...ENV, CLUSTER_IPFSNODE_PROFILE: 'private' } })
    let provider: Program
    let issuer: string
    let first: Peer
    let second: Peer
    let both: Peer[]

    beforeAll(async () => {
      provider = new Program(process.execPath, [pathOf('oidc-provider'), 'http://localhost/'])
      first = await cluster.make(OUR_BINS, { ...EMBEDDED, init })
      await provider.waitFor(/issuer: .*\n/)
      issuer = /issuer: (.*)/.exec(provider.stdout)?.[1] ?? ''
      const oidc = [{ issuer, audience: AUDIENCE, rules: [{ claims: { sub: 'ci' }, user_claim: 'sub' }] }]
      configure(first, ({ access }) => Object.assign(access, { oidc, audit_log: auditFileOf(first) }))
      setPassword('initial')
      await first.start()
      second = await cluster.make(OUR_BINS, { ...EMBEDDED, init: ['--join', await invite(first)] })
      configure(second, ({ access }) => Object.assign(access, { oidc, audit_log: auditFileOf(second) }))
      await second.start()
      both = [first, second]
      // The variable would override a rotated secret.
      for (const { env } of both) delete env['CLUSTER_SECRET']
      await untilHealthy(first)
    })
    afterAll(async () => {
      await provider?.stop()
      await cluster[Symbol.asyncDispose]()
    })

    function auditFileOf(peer: Peer): string {
      return join(peer.directory, 'audit.log')
    }

    async function expectAudited(peer: Peer, event: Record<string, string | number>): Promise<void> {
      const matches = (line: string): boolean => {
        const logged = JSON.parse(line) as Record<string, unknown>
        return Object.entries(event).every(([key, value]) => logged[key] === value)
      }
      const lines = (): string[] => readFileSync(auditFileOf(peer), 'utf8').split('\n').slice(0, -1)
      await until(async () => lines().some(matches)).catch((cause: unknown) => {
        throw new Error(`the audit log lacks ${JSON.stringify(event)}:\n${lines().join('\n')}`, { cause })
      })
    }

    function setPassword(root: string): void {
      configure(first, ({ api }) => Object.assign(api.restapi, { basic_auth_credentials: { root } }))
    }

    /** Returns when the peers accept changes again. */
    async function restart(...peers: Peer[]): Promise<void> {
      await Promise.all(peers.map((peer) => peer.stop()))
      await Promise.all(peers.map((peer) => peer.start()))
      const name = randomUUID()
      await until(async () => (await tryCtl(first, 'user', 'add', name)).code === 0)
      await untilAccepted(both, await localCtl(first, 'token', 'add', '--user', name))
    }

    /** Adds an administrator, and returns a token that both peers accept. */
    async function addAdministrator(name: string): Promise<string> {
      await localCtl(first, 'user', 'add', name, '--role=admin')
      const token = await localCtl(first, 'token', 'add', '--user', name)
      await untilAccepted(both, token)
      return token
    }

    /** Invites through the first peer, and waits until the second one lists the invitation. */
    async function inviteWith(token: string): Promise<Invitation> {
      const invitation = await createInvitation(withToken(first, token))
      await untilLine(second, 'token ls', invitation.id, / join +active /)
      return invitation
    }

    async function untilInvitedBy(id: string, name: string): Promise<void> {
      for (const peer of both) await until(async () => (await overviewOf(peer, id))?.invited_by === name)
    }

    it('password: works on one peer, names its creations, and ends with its JWTs when it changes', async () => {
      const basic = (password: string): string => `Basic ${btoa(`root:${password}`)}`
      const root: Login = [first, '--host', first.rest, '--force-http', '--basic-auth', 'root:initial']
      const login = await fetch(`${first.rest}/token`, { method: 'POST', headers: { authorization: basic('initial') } })
      const { token: jwt } = (await login.json()) as { token: string }
      await untilAccepted([first], jwt)
      expect(REFUSALS).toContain(await statusOf(`${second.rest}/whoami`, basic('initial')))
      await localCtl(...root, 'user', 'add', 'planted')
      const token = await localCtl(...root, 'token', 'add', '--user=planted')
      const invitation = await createInvitation(root)
      const unused = await createInvitation(root)

      setPassword('changed')
      await restart(first)
      expect(await statusOf(`${first.rest}/whoami`, basic('changed'))).toBe(200)
      for (const { rest } of both)
        for (const old of [basic('initial'), `Bearer ${jwt}`])
          expect(REFUSALS).toContain(await statusOf(`${rest}/whoami`, old))

      await untilAccepted(both, token)
      expect(await lineOf(second, 'token ls', idOf(token))).toMatch(/ active .* root\b/)
      expect(await lineOf(second, 'token ls', invitation.id)).toMatch(/ join +active .* root /)
      const user = await localCtl(second, '--enc=json', 'user', 'show', 'planted')
      expect(JSON.parse(user)).toMatchObject({ created_by: 'root' })
      // Unlike a revoked token, a changed password does not cancel its invitations.
      const id = await redeem(first, invitation)
      await untilInvitedBy(id, 'root')
      expect((await tryCtl(second, 'token', 'rm', '--all-of=root')).stderr).toContain(`peers rm --revoke ${id}`)
      await expectRefusal(first, unused, REVOKED)
      await localCtl(second, 'peers', 'rm', '--revoke', id)
    })

    it('token: ends on both peers with each command, and user rm lists its creations', async () => {
      const stolen = await addAdministrator('tom')
      const tom = withToken(first, stolen)
      await localCtl(...tom, 'user', 'add', 'accomplice')
      await clientOf(first, stolen).access.setPublicKeys('accomplice', [`age1${'q'.repeat(58)}`])
      await localCtl(...tom, 'webhook', 'add', '--name=planted', 'http://127.0.0.1:1/')
      const own = await localCtl(...tom, 'token', 'add')
      const issued = await localCtl(...tom, 'token', 'add', '--user=accomplice')
      await untilAccepted(both, issued)
      expect(await lineOf(second, 'token ls', idOf(stolen))).toMatch(/ tom +full +active /)

      await localCtl(second, 'token', 'rm', idOf(stolen))
      await untilRefused(both, stolen)
      await untilAccepted(both, own)
      await localCtl(second, 'token', 'rm', '--all-of=tom')
      await untilRefused(both, own)
      const renewed = await localCtl(second, 'token', 'add', '--user=tom')
      await untilAccepted(both, renewed)
      const creations = await localCtl(second, 'user', 'rm', 'tom')
      await untilRefused(both, renewed)
      for (const row of ['keys +accomplice', `token +${idOf(issued)}`, 'user +accomplice', 'webhook +\\w+'])
        expect(creations).toMatch(new RegExp(`^${row} +tom `, 'm'))

      await untilAccepted(both, issued)
      await localCtl(second, 'user', 'rm', '--revoke', 'tom')
      await untilRefused(both, issued)
      for (const peer of both) await untilLine(peer, 'webhook ls', 'planted', /^$/)
    })

    describe('invitation:', () => {
      it('is listed until it expires or another peer revokes it, and both steps are audited', async () => {
        const token = await addAdministrator('ida')
        const brief = await createInvitation([first], '--expire-in=1s')
        const invitation = await inviteWith(token)
        const { id } = invitation
        expect(await lineOf(second, 'token ls', id)).toMatch(/ ida +join .* invitation of a peer by peer0$/)
        await localCtl(...withToken(second, token), 'token', 'rm', id)
        await expectRefusal(first, invitation, REVOKED)
        expect(await lineOf(first, 'token ls', id)).toMatch(/ join +revoked /)
        await untilLine(second, 'token ls', brief.id, / join +expired /)
        await expectRefusal(first, brief, 'expired at')

        const event = { user: 'ida', token: idOf(token), target: id, status: 200 }
        await expectAudited(first, { ...event, operation: 'invite-peer' })
        await expectAudited(second, { ...event, operation: 'revoke-token' })
        await expectAudited(first, { operation: 'redeem-invitation', status: 403, error: REVOKED })
      })

      it.each([
        ['token rm --all-of', 'abe', () => ['token', 'rm', '--all-of=abe'], REVOKED],
        ['the revocation of its token', 'bea', (token: string) => ['token', 'rm', idOf(token)], REVOKED],
        ['a demotion', 'cal', () => ['user', 'set', 'cal', '--role=operator'], REVOKED],
        ['user rm', 'dan', () => ['user', 'rm', 'dan'], 'was removed']
      ])('is canceled by %s on another peer', async (_cause, name, command, reason) => {
        const token = await addAdministrator(name)
        const invitation = await inviteWith(token)
        await localCtl(second, ...command(token))
        await expectRefusal(first, invitation, reason)
      })

      it('is traced to the administrator who issued the token of its creator', async () => {
        const own = await addAdministrator('victim')
        const thief = await addAdministrator('thief')
        const issued = await localCtl(...withToken(first, thief), 'token', 'add', '--user=victim')
        const used = await inviteWith(issued)
        const unused = await inviteWith(issued)
        const honest = await inviteWith(own)
        const id = await redeem(first, used)
        await untilInvitedBy(id, 'victim')

        const revocation = await tryCtl(second, 'token', 'rm', '--all-of=thief')
        expect(suggestionsOf(revocation)).toEqual([`peers rm --revoke ${id}`])
        await expectRefusal(first, unused, REVOKED)
        expect(await lineOf(first, 'token ls', honest.id)).toMatch(/ join +active /)
        await localCtl(second, 'peers', 'rm', '--revoke', id)
      })

      it('authenticates no HTTP request', async () => {
        const valid = await addAdministrator('hal')
        const { id, token } = await inviteWith(valid)
        const code = Buffer.from(parseInvitation(token).code)
        const hex = code.toString('hex')
        const guesses = [token, hex, code.toString('base64url'), `ict_${id}_${hex}`, `ict_${id}_${hex.padEnd(48, '0')}`]
        for (const { rest, ipfsProxy, env } of both) {
          const pinsvc = `http://127.0.0.1:${env['CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS']?.split('/').at(-1)}`
          const statuses = async (bearer: string): Promise<number[]> => [
            await statusOf(`${rest}/whoami`, `Bearer ${bearer}`),
            await statusOf(`${pinsvc}/pins`, `Bearer ${bearer}`),
            await statusOf(`${ipfsProxy}/pin/ls`, `Bearer ${bearer}`, 'POST')
          ]
          expect(await statuses(valid)).toEqual([200, 200, 200])
          for (const guess of guesses) for (const status of await statuses(guess)) expect(REFUSALS).toContain(status)
        }
      })

      it('leaves a peer that is visible without a start, and is named with the command that revokes it', async () => {
        const token = await addAdministrator('mallory')
        const invitation = await inviteWith(token)
        const [invited, { id: trusted }] = await Promise.all([redeem(first, invitation), initDormant(first)])
        await localCtl(...withToken(first, token), 'peers', 'set', '--trust', trusted)
        await expectAudited(first, {
          operation: 'redeem-invitation',
          target: `${invitation.id}/${invited}`,
          status: 200
        })
        await expectRefusal(first, invitation, 'already used')
        await untilLine(second, 'token ls', invitation.id, /^$/)
        const ids = [invited, trusted].sort()
        for (const id of ids) {
          await untilInvitedBy(id, 'mallory')
          expect(await lineOf(second, 'peers ls --all', id)).toContain('Down, last seen: never')
        }
        expect(await localCtl(second, 'overview')).toContain('invited by mallory')

        const commands = ids.map((id) => `peers rm --revoke ${id}`)
        expect(suggestionsOf(await tryCtl(second, 'token', 'rm', '--all-of=mallory'))).toEqual(commands)
        expect(suggestionsOf(await tryCtl(second, 'user', 'rm', 'mallory'))).toEqual(commands)
        for (const command of commands) await localCtl(second, ...command.split(' '))
        for (const id of ids) {
          await until(async () => (await overviewOf(first, id))?.trust !== 'trusted')
          expect((await tryCtl(first, 'peers', 'set', '--trust', id)).stderr).toContain('was revoked')
        }
        expect(await tryCtl(first, 'user', 'rm', 'mallory')).toMatchObject({ code: 0, stdout: '' })
      })
    })

    it('OIDC session: is a token on both peers, and user rm prevents the next login', async () => {
      const response = await fetch(`${issuer}/token`, {
        method: 'POST',
        headers: { authorization: `Basic ${btoa('ci:secret')}` },
        body: new URLSearchParams({ grant_type: 'client_credentials', resource: AUDIENCE })
      })
      const { access_token: jwt } = (await response.json()) as { access_token: string }
      const logIn = (peer: Peer): Promise<Outcome> => peer.ctlWithInput(jwt, ['login', '--jwt-file=-', '--print-only'])
      const sessionOf = async (peer: Peer): Promise<string> => {
        const outcome = await logIn(peer)
        expect(outcome).toMatchObject({ code: 0, stdout: expect.stringMatching(/^ict_/), stderr: '' })
        await untilAccepted(both, outcome.stdout.trim())
        return outcome.stdout.trim()
      }
      const session = await sessionOf(first)
      const row = await lineOf(second, 'token ls', idOf(session))
      expect(row).toMatch(/ active .* oidc ci$/)
      const [, user = ''] = row.split(/ +/)
      const created = await localCtl(...withToken(second, session), 'token', 'add')
      await untilLine(first, `token ls --user ${user}`, idOf(created), / active /)

      await localCtl(second, 'token', 'rm', idOf(session))
      await untilRefused(both, session)
      const next = await sessionOf(second)
      await localCtl(second, 'user', 'rm', user)
      for (const token of [next, created]) await untilRefused(both, token)
      for (const peer of both) {
        const { stdout, stderr } = await logIn(peer)
        expect(stdout + stderr).toMatch(/cannot log in: the user .* was removed/)
      }
    })

    it('peer key: changes the pinset until another peer revokes it', async () => {
      const env = { CLUSTER_SECRET: configOf(first).cluster.secret }
      const third = await accept(cluster, await invite(first), { ...EMBEDDED, env })
      const cidOf = (name: string): string => rawCid(name).toString()
      const pin = (peer: Peer, name: string): Promise<Outcome> =>
        tryCtl(peer, '--timeout=5', 'pin', 'add', '--no-status', '--rmin=-1', '--rmax=-1', cidOf(name))
      await until(async () => (await pin(third, 'before')).code === 0)
      for (const peer of both) {
        await untilLine(peer, 'pin ls', cidOf('before'), /./)
        await until(async () => (await overviewOf(peer, third.id))?.trust === 'trusted')
        await untilLine(peer, 'peers ls --all', third.id, /./)
      }

      await third.killWithNode()
      await localCtl(second, 'peers', 'rm', '--revoke', third.id)
      for (const { daemon } of both) await daemon.waitFor(new RegExp(`${third.id}.* is now revoked`))
      if (consensus === 'crdt') {
        // A peer that has received its revocation refuses changes itself. Another secret isolates it until it has signed one.
        third.env['CLUSTER_SECRET'] = randomBytes(32).toString('hex')
        await third.start()
        expect(await pin(third, 'after')).toMatchObject({ code: 0 })
        await third.stop()
        Object.assign(third.env, env)
      }
      await third.start('rest')
      await until(async () => (await pin(third, 'after')).stdout.includes('it was removed from the cluster'))
      for (const peer of both) {
        expect(await pin(peer, `control of ${peer.id}`)).toMatchObject({ code: 0 })
        for (const each of both) await untilLine(each, 'pin ls', cidOf(`control of ${peer.id}`), /./)
      }
      for (const peer of both) expect(await lineOf(peer, 'pin ls', cidOf('after'))).toBe('')
      await third.killWithNode()
    })

    it('cluster secret: connects an untrusted peer until it is rotated', async () => {
      const env = { CLUSTER_SECRET: configOf(second).cluster.secret }
      const outsider = await cluster.make(OUR_BINS, { init: ['--consensus', consensus], env })
      const connect = (peer: Peer): Promise<void> => outsider.start('rest', ['--bootstrap', peer.swarmAddress])
      await connect(first)
      await outsider.daemon.waitFor(consensus === 'raft' ? /was not invited/ : /not trusted by/)
      if (consensus === 'crdt')
        await until(async () => (await tryCtl(first, 'health', 'checks')).stdout.includes(`${outsider.id} has the`))
      await outsider.kill()

      const secret = randomBytes(32).toString('hex')
      for (const peer of both) configure(peer, (config) => Object.assign(config.cluster, { secret }))
      await restart(first, second)
      for (const peer of both) {
        await connect(peer)
        await outsider.daemon.waitFor(new RegExp(`${peer.id}.* has a different cluster secret`))
        await outsider.kill()
      }
    })

    it('node password: opens the IPFS node of one peer until it changes', async () => {
      const old = configOf(second).ipfs_connector.ipfshttp.auth_secret.replace('bearer:', 'Bearer ')
      const body = new FormData()
      body.append('file', new Blob(['planted']), 'file')
      const added = await fetch(`${second.ipfsRpc}/add`, { method: 'POST', headers: { authorization: old }, body })
      const { Hash: cid } = (await added.json()) as { Hash: string }
      expect(await statusOf(`${first.ipfsRpc}/pin/ls`, old, 'POST')).toBe(403)

      configure(second, (config) => Object.assign(config.ipfs_connector.ipfshttp, { auth_secret: 'bearer:changed' }))
      await restart(second)
      await until(async () => (await second.callNode('id').catch(() => undefined))?.ok === true)
      expect(await statusOf(`${second.ipfsRpc}/pin/ls`, old, 'POST')).toBe(403)
      expect(await (await second.callNode('pin/ls')).text()).toContain(cid)
    })

    it('webhook: receives signed events until another peer removes it, and its secret opens no API', async () => {
      const requests: { path: string; body: string; headers: Record<string, string> }[] = []
      await using receiver = createServer((request, response) => {
        const accept = (body: string): void => {
          requests.push({ path: request.url ?? '', body, headers: request.headers as Record<string, string> })
          response.writeHead(204, { connection: 'close' }).end()
        }
        // The removal of a webhook can abort a delivery.
        void text(request).then(accept, () => response.destroy())
      })
      await once(receiver.listen(0, '127.0.0.1'), 'listening')
      const add = async (name: string): Promise<string> => {
        const url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/${name}`
        const secret = await localCtl(first, 'webhook', 'add', '--name', name, '--events=pin:complete', url)
        await untilLine(second, 'webhook ls', name, / ok /)
        return secret
      }
      const upload = (name: string): Promise<string> => {
        writeFileSync(join(second.directory, name), name)
        return localCtl(second, 'add', '-Q', '--rmin=2', '--rmax=2', join(second.directory, name))
      }
      const deliveryOf = (name: string, cid: string): (typeof requests)[number] | undefined =>
        requests.find(({ path, body }) => path === `/${name}` && body.includes(cid))
      const secret = await add('leaked')
      await add('control')
      const before = await upload('before')
      await until(async () => deliveryOf('leaked', before) !== undefined)
      const { body = '', headers = {} } = deliveryOf('leaked', before) ?? {}
      expect(new Webhook(secret).verify(body, headers)).toMatchObject({ type: 'pin:complete' })
      for (const { rest } of both) expect(REFUSALS).toContain(await statusOf(`${rest}/whoami`, `Bearer ${secret}`))

      await localCtl(second, 'webhook', 'rm', 'leaked')
      await untilLine(first, 'webhook ls', 'leaked', /^$/)
      const after = await upload('after')
      await until(async () => deliveryOf('control', after) !== undefined)
      for (const peer of both) expect(await tryCtl(peer, 'webhook', 'test', 'leaked')).toMatchObject({ code: 2 })
      expect(deliveryOf('leaked', after)).toBeUndefined()
      await localCtl(second, 'webhook', 'rm', 'control')
    })
  })

  describe(`a production cluster with ${consensus} and without users`, () => {
    it('lists, revokes and audits an invitation', async () => {
      await using cluster = new TestCluster({ env: ENV })
      const first = await cluster.add(OUR_BINS, { init })
      const used = await createInvitation([first])
      const second = await accept(cluster, used.token)
      const invitation = await createInvitation([first])
      await untilLine(second, 'token ls', invitation.id, / join +active /)
      await localCtl(second, 'token', 'rm', invitation.id)
      await expectRefusal(first, invitation, REVOKED)
      expect(await localCtl(first, '--enc=json', 'user', 'ls')).toBe('')
      await first.daemon.waitFor(new RegExp(`"invite-peer","target":"${invitation.id}","status":200`))
      await first.daemon.waitFor(new RegExp(`"redeem-invitation","target":"${used.id}/${second.id}","status":200`))
      await second.daemon.waitFor(new RegExp(`"revoke-token","target":"${invitation.id}","status":200`))
    })
  })
}
