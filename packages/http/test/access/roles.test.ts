/** Calls every route with every role and scope. The expected access is listed here, independently of the routes. */
import type { Role, Scope } from '@ipfs-cluster/api'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import type { Session } from '@ipfs-cluster/testing/http/access/served-peer'
import { FakeCluster, PEER } from '@ipfs-cluster/testing/http/fake-cluster'
import { RELAYED_COMMANDS } from '@ipfs-cluster/testing/http/proxy/relayed-commands'
import { expect, it } from '@jest/globals'
import { pinsvcRoutes } from '../../src/pinsvc/index.ts'
import { ipfsProxyRoutes } from '../../src/proxy/index.ts'
import { EventFeed, restRoutes } from '../../src/rest/index.ts'

const served = new ServedPeer()
const POLICY = { name: 'single', replicas: { min: 1, max: 1 } }

const ROUTES = [
  ...restRoutes(new EventFeed(new FakeCluster())).map((route) => ({ ...route, api: 'rest' as const })),
  ...pinsvcRoutes.map((route) => ({ ...route, api: 'pinsvc' as const }))
]

const names = (text: string): string[] => text.split(/\s+/)
const PUBLIC = names(
  'healthReady oidcAuthorize oidcDeviceAuthorize oidcDeviceRedeem oidcProviders oidcRedeem tokenExchange'
)
const IDENTITY = [...PUBLIC, ...names('version openapi whoami policy peerApis')]
const READ_OWN =
  names(`user publicKeys tokens pinRequests statusAll status pinCounts allocations allocation allocationCount allocationTotals
    codedStatus events
  getPins getPinByRequestId aliases alias trash`)
const ACCOUNT = names('publicKeysSet tokenCreate tokenRevoke')
const CONTENT = names('content')
const PINS =
  names(`add privacy missingBlocks aliasShare aliasUnshare pin pinSet pinPath pinBatch unpin unpinPath recover recoverAll addPin replacePinByRequestId
  deletePinByRequestId aliasSet aliasRollback aliasPut aliasEdit aliasRemove unpinDryRun trashRestore aliasRun aliasChange
  aliasRemoveVersion`)
const PUBLISH = names('aliasPublish aliasUnpublish aliasExportKey')
const READ_ALL =
  names(`id peers knownPeers schedulingStates connectionGraph alerts bandwidthByProtocol metrics metricNames
  denylist denylistExport overview healthChecks healthTimeline healthTrends safety replacements codedPins repair peerDrainProgress retained rebalancePlan rebalanceProgress
  sync policies untracked`)
const LOGS = names('logs logLevels healthWorkers')
const OPERATE = names(`repoGC logLevelsSet convert repairCodedPins repairCodedPin
  deny denylistRemove peerChange peerMaintenance peerCordon peerDrain peerUncordon peerRelease rebalance rebalanceStop measure measureAll policySet
  policyRemove defaultPolicySet verifyPins verifyPin trashEmpty trashRemove`)
const READ_ADMIN = names('config users webhooks backup')
const ADMINISTER = names(
  'acceptLoss peerAdd peerInvite peersUpgrade peerRemove syncGiveUp userAdd userSet userRemove userTokensRevoke webhookAdd webhookRemove webhookTest backupRestore'
)

/** Names of the routes that do not refuse the session. */
async function permitted(session: Session, user: string): Promise<string[]> {
  const found: string[] = []
  for (const { api, name, method, path } of ROUTES) {
    const values: Record<string, string> = {
      namespace: 'ipfs',
      peer: PEER,
      name: POLICY.name,
      user: method === 'DELETE' ? 'absent' : user
    }
    const target = path.replaceAll(/\{(\w+)\.*\}/g, (_, key: string) => values[key] ?? 'bafkqaalb')
    const response = await session.open(api, `${method} ${target}`)
    await response.body?.cancel()
    if (response.status !== 401 && response.status !== 403) found.push(name)
  }
  return found.sort()
}

it.each<[Role, Scope, string[][]]>([
  ['user', 'add-only', [['add', 'privacy']]],
  [
    'user',
    'deploy',
    [
      names(
        'add privacy aliases alias aliasSet aliasRun aliasRollback aliasPut aliasEdit status allocation getPinByRequestId addPin'
      )
    ]
  ],
  ['user', 'read-only', [READ_OWN, CONTENT]],
  ['user', 'full', [READ_OWN, ACCOUNT, CONTENT, PINS, PUBLISH]],
  ['viewer', 'full', [READ_OWN, ACCOUNT, READ_ALL]],
  ['operator', 'read-only', [READ_OWN, CONTENT, READ_ALL, LOGS]],
  ['operator', 'full', [READ_OWN, ACCOUNT, CONTENT, PINS, READ_ALL, LOGS, OPERATE]],
  ['admin', 'read-only', [READ_OWN, CONTENT, READ_ALL, LOGS, READ_ADMIN]],
  ['admin', 'full', [READ_OWN, ACCOUNT, CONTENT, PINS, PUBLISH, READ_ALL, LOGS, OPERATE, READ_ADMIN, ADMINISTER]]
])(
  'permits exactly the routes of the role %s with the scope %s, and audits the others',
  async (role, scope, groups) => {
    await served.cluster.policies.set(POLICY)
    const session = await served.user({ role, allowedPolicies: [POLICY.name] }, { scope })
    const expected = [IDENTITY, ...groups].flat().sort()
    expect(await permitted(session, session.name)).toEqual(expected)
    const refusals = served.audited.filter(({ caller, status }) => caller.token?.id === session.id && status === 403)
    expect(refusals).toHaveLength(ROUTES.length - expected.length)
  }
)

it('permits only the readiness probe and logins without credentials', async () => {
  expect(await permitted(served.session(''), 'root')).toEqual(PUBLIC)
})

const PROXY_COMMANDS = [
  ...ipfsProxyRoutes.map(({ path }) => path.slice('/api/v0/'.length).replace('{arg...}', 'x')),
  ...Object.keys(RELAYED_COMMANDS)
]
const PROXY_READ =
  'pin/ls cat get ls dag/export dag/get dag/resolve dag/stat block/get block/stat files/stat refs resolve'
const PROXY_UPLOAD = 'add block/put dag/put dag/import'
const PROXY_WRITE = `${PROXY_UPLOAD} pin/add pin/rm pin/update`

it.each<[Role, Scope, string]>([
  ['user', 'add-only', PROXY_UPLOAD],
  ['user', 'deploy', `${PROXY_UPLOAD} pin/add`],
  ['user', 'read-only', PROXY_READ],
  ['user', 'full', `${PROXY_READ} ${PROXY_WRITE}`],
  ['viewer', 'full', 'pin/ls repo/stat'],
  ['operator', 'read-only', `${PROXY_READ} repo/stat`],
  ['operator', 'full', `${PROXY_READ} ${PROXY_WRITE} repo/stat repo/gc`],
  ['admin', 'read-only', `${PROXY_READ} repo/stat`]
])('permits exactly the IPFS commands of the role %s with the scope %s', async (role, scope, commands) => {
  const session = await served.user({ role }, { scope })
  const found: string[] = []
  for (const command of PROXY_COMMANDS)
    if ((await session.proxy(`${command}?pin=true`)).status !== 403) found.push(command)
  expect(found.sort()).toEqual(names(`version ${commands}`).sort())
  const refusals = served.audited.filter(({ caller, status }) => caller.token?.id === session.id && status === 403)
  expect(refusals).toHaveLength(PROXY_COMMANDS.length - found.length)
})

it('permits all IPFS commands to an administrator, and none without credentials', async () => {
  const admin = await served.user({ role: 'admin' })
  for (const command of PROXY_COMMANDS) {
    expect((await served.session('').proxy(command)).status).toBe(401)
    // The option makes the node reject the command instead of running it.
    expect([401, 403]).not.toContain((await admin.proxy(`${command}?timeout=invalid`)).status)
  }
})
