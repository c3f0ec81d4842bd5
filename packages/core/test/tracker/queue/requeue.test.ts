import { FakeIpfs, FakeState, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { until } from '@ipfs-cluster/testing/until'
import { expect, it } from '@jest/globals'
import type { Pin } from '@ipfs-cluster/api'
import { nullLogger } from '@ipfs-cluster/runtime'
import { IpfsPinset } from '../../../src/tracker/ipfs-pinset.ts'
import { Requeue } from '../../../src/tracker/queue/requeue.ts'

class Scene {
  readonly state = new FakeState()
  readonly ipfs = new FakeIpfs()
  readonly taken: string[] = []
  readonly #room: { free: number }
  readonly requeue: Requeue

  /** @param size - of the queue, which is empty */
  constructor(pins: number, size: number) {
    const room = { free: size }
    this.#room = room
    for (let n = 0; n < pins; n++) this.state.put(testPin(testCid(n), { name: String(n) }))
    const request = ({ name }: Pin): void => {
      this.taken.push(name)
      room.free--
    }
    const operations = {
      get hasPlace(): boolean {
        return room.free > 0
      },
      get isHalfFree(): boolean {
        return room.free >= size / 2
      }
    }
    this.requeue = new Requeue(
      {
        log: nullLogger.forComponent('pintracker'),
        state: this.state,
        operations,
        ipfsPinset: new IpfsPinset(this.ipfs),
        expectedPins: async () => pins,
        statusOf: () => 'unexpectedly_unpinned',
        request
      },
      1
    )
  }

  /** Frees that many places in the queue. */
  free(places: number): void {
    this.#room.free += places
    this.requeue.onQueueChange()
  }

  async hasTaken(...names: string[]): Promise<void> {
    await until(`${names.join(' ')} are taken`, () => this.taken.length === names.length)
    expect(this.taken).toEqual(names)
  }

  get looks(): number {
    return this.ipfs.calls.length
  }
}

it('does not scan before it is started and requested', async () => {
  const scene = new Scene(2, 10)
  scene.requeue.start()
  scene.requeue.onQueueChange()
  await scene.requeue.stop()
  scene.requeue.schedule()
  expect(scene.looks).toBe(0)
  scene.requeue.start()
  await scene.hasTaken('0', '1')
  await scene.requeue.stop()
  expect(scene.looks).toBe(1)
})

it('a scan pauses while the queue is full, and resumes when it is half empty', async () => {
  const scene = new Scene(5, 2)
  scene.requeue.start()
  scene.requeue.schedule()
  await scene.hasTaken('0', '1')
  scene.free(1)
  await scene.hasTaken('0', '1', '2')
  scene.free(2)
  await scene.hasTaken('0', '1', '2', '3', '4')
  await scene.requeue.stop()
  expect(scene.looks).toBe(1)
})

it('a request during a scan causes another scan', async () => {
  const scene = new Scene(2, 1)
  scene.requeue.start()
  scene.requeue.schedule()
  await scene.hasTaken('0')
  scene.requeue.schedule()
  scene.free(1)
  await scene.hasTaken('0', '1')
  scene.free(1)
  await scene.hasTaken('0', '1', '0')
  await scene.requeue.stop()
  expect(scene.looks).toBe(2)
})

it('an unavailable IPFS node is retried until the requeue is stopped', async () => {
  const scene = new Scene(1, 10)
  const { requeue, ipfs } = scene
  ipfs.down = 'connection refused'
  requeue.start()
  requeue.schedule()
  await until('it was asked again', () => scene.looks > 2)
  ipfs.down = undefined
  await scene.hasTaken('0')
  await requeue.stop()
  const asked = scene.looks
  requeue.onQueueChange()
  expect(scene.looks).toBe(asked)
})

it('can be stopped while it waits for capacity', async () => {
  const scene = new Scene(2, 1)
  scene.requeue.start()
  scene.requeue.schedule()
  await scene.hasTaken('0')
  await scene.requeue.stop()
  expect(scene.taken).toEqual(['0'])
})

it('can be stopped while it lists the pins of the IPFS node, even if the queue is full', async () => {
  const scene = new Scene(1, 2)
  const asked = Promise.withResolvers<void>()
  const answered = Promise.withResolvers<void>()
  scene.ipfs.pins = async function* () {
    asked.resolve()
    await answered.promise
  }
  scene.requeue.start()
  scene.requeue.schedule()
  await asked.promise
  scene.free(-2)
  const stopped = scene.requeue.stop()
  answered.resolve()
  await stopped
  expect(scene.taken).toEqual([])
})
