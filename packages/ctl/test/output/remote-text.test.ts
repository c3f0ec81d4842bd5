import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import type { CannedResponse } from '@ipfs-cluster/testing/ctl/canned-peer'
import { expect, it } from '@jest/globals'
import { ENCODINGS } from '../../src/output/form.ts'
import { run } from '../run.ts'

const cid = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const id = '12D3KooWA768LzHMatxkjD1f9DrYW375GZJr6MHPCNEdDtHeTNRt'
const EVIL = 'evil\u001b[31m\u009b\r\u202e\u2028\nforged'

const KEYS = 'name peername error version value key origin text advice reason cluster ipfs_agent level logger msg'
const entry = { ...Object.fromEntries(KEYS.split(' ').map((key) => [key, EVIL])), id, cid, peer: id }

/** One document that is valid for many routes. */
const document = {
  ...entry,
  peer_map: { [id]: { ...entry, status: 'pin_error', keys: [{ error: EVIL }] } },
  allocations: [id],
  peers: [entry],
  next: [entry],
  reasons: [EVIL],
  before: { [id]: 1 },
  cluster_links: { [id]: [] },
  id_to_peername: { [id]: EVIL }
}

const RESPONSES: readonly (readonly [RegExp, CannedResponse])[] = [
  [/^DELETE/, { status: 500, document: { code: 500, message: EVIL } }],
  [/version$/, { document: { version: `+ts.${EVIL}` } }],
  [/id$/, { document: { ...entry, error: '', ipfs: { error: EVIL } } }],
  [/bandwidth$/, { document: { [EVIL]: {} } }],
  [/trash$/, { document: { cid, name: EVIL, owners: [{ user: EVIL }] } }],
  [/levels$/, { document: { [EVIL]: EVIL } }],
  [/metrics$/, { document: [EVIL] }],
  [/(known|alerts|checks|config|freespace)$/, { document: [entry] }]
]

it.each([
  ...['id', 'version', 'peers ls', `peers show ${id}`, `peers rm ${id}`, `peers drain ${id}`, 'overview', 'settings'],
  ...[
    'pin ls',
    'status',
    `status --why ${cid}`,
    'recover',
    'ipfs gc',
    'trash ls',
    'rebalance --status',
    'log tail',
    'log level'
  ],
  ...['alerts', 'bandwidth', 'checks', 'graph', 'metrics', 'metrics freespace'].map((words) => `health ${words}`),
  ...['ls', `show ${cid}`, 'repair --all'].map((words) => `ec ${words}`)
])('%s escapes remote text in every format', async (line) => {
  await using peer = await cannedPeer(
    (request) => RESPONSES.find(([route]) => route.test(request))?.[1] ?? { document }
  )
  // Only `pin ls` prints CSV, and the tests of its cells cover that.
  for (const encoding of ENCODINGS.filter((each) => each !== 'csv')) {
    for (const isTTY of [false, true]) {
      const argv = [...line.split(' '), '--host', peer.host, '--enc', encoding]
      const { status, stdout, stderr } = await run(argv, { TERM: 'dumb' }, { isTTY, columns: 200 })
      expect(status).not.toBe(1)
      expect(stdout + stderr).toContain('evil')
      expect(stdout + stderr).not.toMatch(/\n *forged|(?!\n)[\p{Cc}\p{Bidi_Control}\u2028]/u)
    }
  }
})
