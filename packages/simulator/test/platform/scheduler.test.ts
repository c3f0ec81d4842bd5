import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { ProcessExited, Scheduler } from '../../src/platform/scheduler.ts'

it('runs events by time, and simultaneous events in the order of scheduling', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(5)), async (delays) => {
      const scheduler = new Scheduler(1)
      const ran: [number, number][] = []
      delays.forEach((delay, i) => scheduler.schedule(delay, scheduler.kernel, () => ran.push([i, scheduler.now])))
      await scheduler.run()
      expect(ran).toEqual([...delays.entries()].sort((a, b) => a[1] - b[1]))
    })
  )
})

it('finishes the promise callbacks of an event in its process, before the next event', async () => {
  const scheduler = new Scheduler(1)
  const names: string[] = []
  const work = async (): Promise<void> => {
    for (let i = 0; i < 3; i++) {
      await new Promise((resolve) => process.nextTick(resolve))
      names.push(scheduler.current.name)
    }
  }
  for (const name of 'ab') scheduler.schedule(0, scheduler.spawn(name), () => void work())
  await scheduler.run()
  expect(names.join('')).toBe('aaabbb')
})

it('skips canceled events, events of killed processes and events after a stop', async () => {
  const scheduler = new Scheduler(1)
  const victim = scheduler.spawn('victim')
  scheduler.schedule(1, scheduler.kernel, () => {}).run = undefined
  scheduler.schedule(2, victim, () => {})
  scheduler.schedule(3, scheduler.kernel, () => scheduler.stop())
  scheduler.schedule(4, scheduler.kernel, () => {})
  scheduler.kill(victim)
  await scheduler.run()
  expect(scheduler).toMatchObject({ events: 1, now: 3 })
})

it('runs a call in the other process, and resumes in the caller', async () => {
  const scheduler = new Scheduler(1)
  const names = scheduler
    .call(scheduler.spawn('server'), () => scheduler.sleep(5).then(() => scheduler.current.name))
    .then((name) => [name, scheduler.current.name])
  await scheduler.run()
  expect(await names).toEqual(['server', 'simulator'])
})

it('rejects a call if its task throws or its process exits', async () => {
  const scheduler = new Scheduler(1)
  const server = scheduler.spawn('server')
  const error = new Error('failed')
  scheduler.schedule(1, scheduler.kernel, () => scheduler.kill(server))
  const outcomes = Promise.allSettled([
    scheduler.call(server, () => Promise.reject(error)),
    scheduler.call(server, () => scheduler.sleep(2)),
    scheduler.sleep(3).then(() => scheduler.call(server, () => {}))
  ])
  await scheduler.run()
  const exited = { reason: expect.any(ProcessExited) }
  expect(await outcomes).toMatchObject([{ reason: error }, exited, exited])
})

it('has a history that depends on the seed and on early data', async () => {
  const hashOf = async (seed: number, data: string): Promise<string> => {
    const scheduler = new Scheduler(seed)
    scheduler.history.addData(data)
    for (let i = 0; i < 3000; i++) void scheduler.sleep(scheduler.kernel.random.uniform())
    await scheduler.run()
    return scheduler.history.digest()
  }
  const hash = await hashOf(1, 'a')
  expect(await hashOf(1, 'a')).toBe(hash)
  expect([await hashOf(2, 'a'), await hashOf(1, 'b')]).not.toContain(hash)
})
