import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { expect } from '@jest/globals'
import { Webhook } from 'standardwebhooks'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { ipfsPins } from '../harness/pins.ts'
import { freePorts } from '../harness/ports.ts'
import { until } from '../harness/until.ts'

interface Payload {
  type: string
  data: { cid?: string; name?: string; state?: string }
}

interface Listed {
  state: string
  deliveries: { peer: string; pending: number }[]
}

async function listed(peer: Peer): Promise<Listed | undefined> {
  return ((await (await fetch(`${peer.rest}/webhooks`)).json()) as Listed[])[0]
}

async function add(peer: Peer, content: string, query = ''): Promise<string> {
  const body = new FormData()
  body.append('file', new Blob([content]), 'file')
  const response = await fetch(`${peer.rest}/add?${query}`, { method: 'POST', body })
  return ((await response.json()) as { cid: string }).cid
}

/**
 * While the receiver is down, kills the only peer right after it has acknowledged a pin, and later loses the sender of two
 * peers permanently. Each event must arrive with a valid signature.
 *
 * @param outage - minimum milliseconds for which the receiver refuses connections
 */
export async function deliverThroughFaults(consensus: string, outage: number): Promise<void> {
  await using cluster = new TestCluster()
  const options = { ipfsPort: undefined, init: ['--consensus', consensus] }
  const first = await cluster.add(OUR_BINS, options)
  const [port] = await freePorts(1)
  const secret = (await first.ctl('webhook', 'add', '--name', 'ci', `http://127.0.0.1:${port}/`)).stdout.trim()
  expect(await first.ctl('webhook', 'test', 'ci')).toMatchObject({
    code: 2,
    stdout: expect.stringContaining('ECONNREFUSED')
  })

  const cids = [await add(first, 'before the kill')]
  await first.killWithNode()
  await first.start()
  await until(async () => (await listed(first))?.state === 'failing')

  // The second peer merges the webhook and the first pin in any order, so only the first peer is sure to have that event.
  const second = await cluster.add(OUR_BINS, options)
  await cluster.settled()
  await until(async () => (await listed(second))?.deliveries.length === 2)

  const received: (Payload & { id: string })[] = []
  const invalid: unknown[] = []
  await using receiver = createServer((request, response) => {
    const headers = request.headers as Record<string, string>
    void text(request)
      .then((body) =>
        received.push({ ...(new Webhook(secret).verify(body, headers) as Payload), id: headers['webhook-id']! })
      )
      .catch((error: unknown) => invalid.push(error))
      .finally(() => response.writeHead(204, { connection: 'close' }).end())
  })
  const idsOf = (type: string, cid: string): string[] =>
    received.filter((each) => each.type === type && each.data.cid === cid).map(({ id }) => id)
  const isDelivered = async (): Promise<boolean> => cids.every((cid) => idsOf('pin:complete', cid).length > 0)
  const isIdle = async (peer: Peer): Promise<boolean> =>
    (await listed(peer))!.deliveries.every(({ pending }) => pending === 0)
  await once(receiver.listen(port, '127.0.0.1'), 'listening')
  await until(async () => (await isDelivered()) && isIdle(first))
  await once(receiver.close(), 'close')

  const sender = (await listed(first))!.deliveries[0]!.peer === first.id ? first : second
  const standby = sender === first ? second : first
  for (let i = 0; i < 5; i++) cids.push(await add(sender, `during the outage ${i}`))
  const site = cids[1]!
  expect(await sender.ctl('alias', 'set', 'www', site)).toMatchObject({ code: 0 })
  await until(async () => (await (await fetch(`${standby.rest}/aliases/www`)).text()).includes('"current"'))
  await until(async () => new Set(await ipfsPins(standby.ipfsRpc)).isSupersetOf(new Set(cids.slice(1))))
  await delay(outage / 2)
  await sender.killWithNode()
  await delay(outage / 2)
  if (outage > 0) expect((await standby.ctl('health', 'checks')).stdout).toContain('webhook deliveries are failing')

  await once(receiver.listen(port, '127.0.0.1'), 'listening')
  await until(async () => (await isDelivered()) && idsOf('alias:changed', site).length > 0, 120_000 + outage / 2)
  if (outage > 0)
    await until(
      async () => received.some(({ type, data }) => type === 'check:changed' && data.name === 'peers'),
      outage
    )
  for (const cid of cids.slice(2)) expect(idsOf('pin:complete', cid)).toHaveLength(1)
  expect(invalid).toEqual([])

  const { stdout } = await standby.ctl('webhook', 'ls')
  expect(stdout).toMatch(/^ID +NAME +STATE +PENDING +DELIVERED.*\n\w{16} +ci /)
  expect(stdout + (await (await fetch(`${standby.rest}/webhooks`)).text())).not.toContain(secret)
  expect(await standby.ctl('webhook', 'rm', 'ci')).toMatchObject({ code: 0 })
}
