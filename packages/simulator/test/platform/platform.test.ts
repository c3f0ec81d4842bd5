import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { expect, it } from '@jest/globals'

interface Report {
  value: unknown
  escapes: string[]
  crashes: string[]
}

/** Runs the source of a function in a worker, because a platform cannot be removed from its thread. */
async function onPlatform(task: () => unknown, { seed = 1, skew = 0 } = {}): Promise<Report> {
  const source = `
    import { parentPort } from 'node:worker_threads'
    import { Platform } from '${new URL('../../src/platform/platform.ts', import.meta.url).href}'
    import { Scheduler } from '${new URL('../../src/platform/scheduler.ts', import.meta.url).href}'
    const scheduler = new Scheduler(${seed})
    const report = { escapes: [], crashes: [] }
    const run = async () => (report.value = await (${String(task)})())
    scheduler.schedule(0, scheduler.spawn('peer', { skew: ${skew} }), run)
    await new Platform().run(scheduler, {
      onEscape: (operation) => report.escapes.push(operation),
      onCrash: (error) => report.crashes.push(error.message),
      onProgress() {}
    })
    parentPort.postMessage(JSON.stringify(report))`
  const worker = new Worker(new URL(`data:text/javascript,${encodeURIComponent(source)}`))
  const [report] = await once(worker, 'message').finally(() => worker.terminate())
  return JSON.parse(report)
}

it('runs timers on virtual time, and skews only the wall clock', async () => {
  const task = async (): Promise<string[]> => {
    const events: string[] = []
    const record = (name: string): void => void events.push(`${name} ${performance.now()}`)
    const interval = setInterval(record, 400, 'interval')
    const refreshed = setTimeout(record, 1000, 'refreshed')
    setTimeout(record, 2 ** 31, 'overflow')
    AbortSignal.timeout(900).onabort = () => {
      clearInterval(interval)
      refreshed.refresh()
    }
    await process.getBuiltinModule('timers/promises').setTimeout(86_400_000)
    return [...events, new Date().toISOString()]
  }
  expect(await onPlatform(task, { skew: 5000 })).toEqual({
    value: ['overflow 1', 'interval 400', 'interval 800', 'refreshed 1900', '2030-01-02T00:00:05.000Z'],
    escapes: [],
    crashes: []
  })
})

it('derives random values from the seed', async () => {
  const task = (): unknown[] => {
    const { randomBytes, randomInt } = process.getBuiltinModule('crypto')
    return [Math.random(), crypto.randomUUID(), crypto.getRandomValues(Buffer.alloc(8)), randomBytes(8), randomInt(1e9)]
  }
  const [first, again, other] = await Promise.all([1, 1, 2].map((seed) => onPlatform(task, { seed })))
  expect(again).toEqual(first)
  for (const value of other!.value as unknown[]) expect(first!.value).not.toContainEqual(value)
})

it('reports unhandled rejections', async () => {
  expect((await onPlatform(() => void Promise.reject(new Error('lost')))).crashes).toEqual(['lost'])
})

it.each<[string, () => unknown]>([
  ['FSREQPROMISE', () => process.getBuiltinModule('fs/promises').access('.')],
  ['FSREQCALLBACK', () => process.getBuiltinModule('fs').access('.', () => {})],
  ['existsSync(.)', () => process.getBuiltinModule('fs').existsSync('.')],
  ['TCPWRAP', () => void process.getBuiltinModule('net').createConnection(1, '127.0.0.1').destroy()],
  ['UDPWRAP', () => void process.getBuiltinModule('dgram').createSocket('udp4')],
  ['GETADDRINFOREQWRAP', () => void process.getBuiltinModule('dns').lookup('localhost', () => {})],
  ['PROCESSWRAP', () => void process.getBuiltinModule('child_process').spawn('sh', ['-c', ':'])],
  ['execSync(:)', () => process.getBuiltinModule('child_process').execSync(':')],
  [
    'sign(HMAC)',
    async () => {
      const key = process.getBuiltinModule('crypto').createSecretKey(Buffer.alloc(32))
      await crypto.subtle.sign('HMAC', key.toCryptoKey({ name: 'HMAC', hash: 'SHA-256' }, false, ['sign']), Buffer.of())
    }
  ]
])('reports %s as an escape', async (operation, task) => {
  expect((await onPlatform(task)).escapes).toContainEqual(expect.stringContaining(operation))
})

it('refuses synchronous I/O, which could block the thread forever', async () => {
  expect(await onPlatform(() => process.getBuiltinModule('child_process').execSync(':'))).toEqual({
    escapes: ['execSync(:)'],
    crashes: ['execSync is not available in a simulation']
  })
})
