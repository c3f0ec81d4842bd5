import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { Endpoint, Fabric } from '../../src/network/fabric.ts'
import { Scheduler } from '../../src/platform/scheduler.ts'

const PORT = 1

/** A connection with 10 ms of latency and 1 MB/s, and the events on both sides. */
class Link {
  readonly scheduler = new Scheduler(1)
  readonly fabric = new Fabric(this.scheduler, { latency: 10, bandwidth: 1e6 })
  readonly clientHost = this.fabric.addHost()
  readonly serverHost = this.fabric.addHost()
  readonly client = new Endpoint<number>(this.clientHost, this.serverHost)
  readonly onClient: unknown[] = []
  readonly onServer: unknown[] = []

  /** Runs a script at 100 ms, after the handshake, and then all remaining events. */
  static async run(script: (link: Link) => unknown, port = PORT): Promise<Link> {
    const link = new Link()
    link.serverHost.listen<number>(PORT, (endpoint) => record(endpoint, link.onServer))
    record(link.client, link.onClient)
    link.client.connect(port)
    await Promise.all([link.scheduler.sleep(100).then(() => script(link)), link.scheduler.run()])
    return link
  }

  cutFor(duration: number): void {
    const cut = (): boolean => true
    this.fabric.cuts.add(cut)
    this.scheduler.schedule(duration, this.scheduler.kernel, () => this.fabric.cuts.delete(cut))
  }
}

function record(endpoint: Endpoint<number>, events: unknown[]): void {
  endpoint.receiver = { onData: (data) => events.push(data), onClose: (code = 'end') => events.push(code) }
}

it('delivers data once and in order, despite jitter and cuts', async () => {
  const write = fc.record({
    size: fc.nat(20_000),
    pause: fc.constantFrom(0, 1, 500),
    cut: fc.constantFrom(0, 0, 5, 3000)
  })
  await fc.assert(
    fc.property(fc.array(write), async (writes) => {
      const { onServer, fabric } = await Link.run(async (link) => {
        for (const [i, { size, pause, cut }] of writes.entries()) {
          if (cut > 0) link.cutFor(cut)
          link.client.send(i, size)
          await link.scheduler.sleep(pause)
        }
        link.client.close()
      })
      expect(onServer).toEqual([...writes.keys(), 'end'])
      expect(fabric.bytes).toBe(writes.reduce((sum, { size }) => sum + size, 0))
    })
  )
})

it.each([1000, 100_000])('limits the bandwidth of writes of %i bytes', async (size) => {
  const { scheduler } = await Link.run(({ client }) => {
    for (let i = 0; i < 1e6 / size; i++) client.send(i, size)
  })
  expect(scheduler.now).toBeCloseTo(1110, -2)
})

it('refuses a connection to a closed port', async () => {
  expect((await Link.run(() => {}, PORT + 1)).onClient).toEqual(['ECONNREFUSED'])
})

it('resets the connections of a process that exits', async () => {
  expect((await Link.run(({ serverHost }) => serverHost.closeAll())).onClient).toEqual(['ECONNRESET'])
})

it.each([
  ['ECONNRESET', false],
  ['ETIMEDOUT', true]
])('fails with %s only on the next write after a reboot (silent: %s)', async (code, isSilent) => {
  const link = await Link.run(async ({ serverHost, scheduler, client, onClient }) => {
    serverHost.losePower(isSilent)
    serverHost.hasPower = true
    await scheduler.sleep(60_000)
    expect([onClient, client.isResponsive]).toEqual([[], false])
    client.send(1, 1)
  })
  expect([link.onClient, link.onServer]).toEqual([[code], []])
})

it('resets a connection that the other side gave up during a long cut', async () => {
  const { onClient } = await Link.run(async (link) => {
    link.cutFor(3_600_000)
    link.serverHost.closeAll()
    await link.scheduler.sleep(3_600_001)
    link.client.send(1, 1)
  })
  expect(onClient).toEqual(['ECONNRESET'])
})

it('loses the unsent data of a closed connection in a power loss', async () => {
  const { onServer } = await Link.run((link) => {
    link.cutFor(1000)
    link.client.send(1, 1)
    link.client.close()
    link.clientHost.losePower(false)
    link.clientHost.hasPower = true
  })
  expect(onServer).toEqual([])
})
