import { once } from 'node:events'
import { createServer } from 'node:http'
import type { RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import { until } from '@ipfs-cluster/testing/until'
import { afterAll, afterEach, beforeAll, expect, it } from '@jest/globals'

/** Inline content that is not valid DAG-PB, so that pinning fails at once. */
const UNPINNABLE = 'bafyaaalb'

const served = new ServedPeer()
let respond: RequestListener
const receiver = createServer((...args) => respond(...args))
let url: string

beforeAll(async () => {
  await once(receiver.listen(0, '127.0.0.1'), 'listening')
  url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`
})
afterEach(() => served.root.rest('DELETE /webhooks/ci'))
afterAll(() => void receiver.close().closeAllConnections())

const add = async (settings: object = {}): Promise<{ secret: string }> =>
  (await served.root.rest('POST /webhooks', { name: 'ci', url, ...settings })).lines[0]
const attempt = async (): Promise<unknown> => (await served.root.rest('POST /webhooks/ci/test')).lines[0]

/** Accepts complete deliveries. The removal of a webhook can abort one. */
function receiving(onBody: (body: string) => unknown): RequestListener {
  return (request, response) => {
    const accept = (body: string): void => {
      onBody(body)
      response.end()
    }
    void text(request).then(accept, () => response.destroy())
  }
}

it.each([
  { url: '' },
  { url: 'file:///etc/passwd' },
  { url: 'http://a/\nb' },
  { url: 'http://[' },
  { name: '../a' },
  { events: [] },
  { events: ['pin:put'] },
  { events: [null] },
  { secret: 'own' }
])('rejects %j', async (settings) => {
  expect(await add(settings)).toMatchObject({ code: 400 })
})

it('sends the credentials of the URL, but neither lists nor audits secrets', async () => {
  const { secret } = await add({ url: `${url.replace('//', '//a:HIDDEN%40@')}?key=HIDDEN` })
  respond = ({ headers }, response) =>
    response.writeHead(headers.authorization === `Basic ${btoa('a:HIDDEN@')}` ? 204 : 401).end()
  expect(await attempt()).toEqual({ delivered: true, status: 204 })
  expect(await add()).toMatchObject({ message: expect.stringContaining('in use') })
  const shown = (await served.root.rest('GET /webhooks')).text + JSON.stringify(served.audited)
  for (const hidden of [secret, 'HIDDEN']) expect(shown).not.toContain(hidden)
})

it('follows no redirect', async () => {
  await add()
  respond = (request, response) => response.writeHead(request.url === '/' ? 307 : 200, { location: '/other' }).end()
  expect(await attempt()).toMatchObject({ delivered: false, status: 307 })
})

it('disconnects from a receiver that sends a gigabyte', async () => {
  await add()
  let sent = 0
  function* gigabyte(): Generator<Buffer> {
    for (; sent < 2 ** 30; sent += 2 ** 16) yield Buffer.alloc(2 ** 16)
  }
  const ended = new Promise((resolve) => {
    respond = (_request, response) => void pipeline(gigabyte, response).then(resolve, resolve)
  })
  expect(await attempt()).toMatchObject({ delivered: true })
  await ended
  expect(sent).toBeLessThan(2 ** 26)
})

it('disconnects from a receiver that never ends its response', async () => {
  await add()
  const closed = new Promise((resolve) => {
    respond = (_request, response) => response.on('close', resolve).write('a')
  })
  expect(await attempt()).toMatchObject({ delivered: true })
  await closed
})

it('sends only the selected events, for errors of the IPFS node and for failed requests', async () => {
  await add({ events: ['pin:failed'] })
  const received: unknown[] = []
  respond = receiving((body) => received.push(JSON.parse(body)))
  const user = await served.user()
  const { cid } = (await user.add('taken down')).lines[0]
  await served.root.rest(`POST /pins/${UNPINNABLE}?name=broken`)
  await until(() => received.length > 0)
  await served.root.rest(`DELETE /pins/${cid}?force=true`)
  await until(() => received.length > 1)
  expect(received).toMatchObject([
    { type: 'pin:failed', data: { cid: UNPINNABLE, name: 'broken' } },
    { type: 'pin:failed', data: { cid, owners: [user.name], error: 'an operator removed the pin' } }
  ])
})

it('streams to users only the results of their own requests, with their own names', async () => {
  const user = await served.user()
  const [all, own] = await Promise.all(
    [served.root, user].map((each) => each.open('rest', 'GET /events?types=pin:complete'))
  )
  const readUntil = async (response: Response, wanted: string): Promise<string> => {
    let seen = ''
    for await (const chunk of response.body!.pipeThrough(new TextDecoderStream())) {
      seen += chunk
      if (seen.includes(wanted)) break
    }
    return seen
  }
  const { cid } = (await served.root.add('shared', 'name=FOREIGN')).lines[0]
  await readUntil(all!, 'FOREIGN')
  await user.rest(`POST /pins/${cid}?name=own`)
  expect((await readUntil(own!, '"own"')).match(/^data: .*/gm)).toEqual([expect.not.stringContaining('FOREIGN')])
})

it('reports a request for content that was pinned earlier', async () => {
  const { cid } = (await served.root.add('pinned earlier')).lines[0]
  const nextSecond = Math.floor(Date.now() / 1000 + 1) * 1000
  await add()
  let received = ''
  respond = receiving((body) => (received += body))
  const user = await served.user()
  await until(() => Date.now() > nextSecond)
  await user.rest(`POST /pins/${cid}?name=later`)
  await until(() => received.includes('"name":"later"'))
  expect(received).toContain(`"owners":["${user.name}"]`)
})
