/** The workloads of an operator. They promise nothing, but must not break the promises of the others. */
import type { History, Workload } from './history.ts'

/** Collects garbage through the cluster, and in single nodes as their watermark would. */
export function collections(history: History): Workload {
  const random = history.random('collections')
  async function collect(round: number): Promise<void> {
    const host = history.pickHost(random)
    if (round % 3 === 0) {
      await history.attempt({ name: 'collect', host }, (options) => Array.fromAsync(host.client.repoGc(options)))
      return
    }
    await history.attempt({ name: 'collect-node', host }, async (options) => {
      const response = await host.peer.callNode('repo/gc?quiet=true', options)
      const text = await response.text()
      if (!response.ok) throw new Error(text)
    })
  }
  return {
    operations: ['collect', 'collect-node'],
    async run() {
      for (let round = 0; !history.isOver; round++) {
        await collect(round)
        await history.pause(random.uniform(1000, 5000))
      }
    }
  }
}

/** Drains one peer after another, and returns each to service. */
export function drains(history: History): Workload {
  const random = history.random('drains')
  const { hosts } = history.testbed
  async function drain(): Promise<void> {
    const { name: subject, peer } = random.pick(hosts)
    const host = history.pickHost(random)
    await history.attempt({ name: 'drain', host, subject }, (options) =>
      host.client.peerDrain(peer.id, { ...options, toMinimum: true })
    )
    await history.pause(random.uniform(10_000, 30_000))
    const cancel = async (): Promise<unknown> => {
      const other = history.pickHost(random)
      return history.attempt({ name: 'cancel-drain', host: other, subject }, (options) =>
        other.client.peerUncordon(peer.id, 'drain', options)
      )
    }
    while ((await cancel()) === undefined && !history.isOver) await history.pause(3000)
  }
  return {
    // The first drain takes too long to wait for.
    operations: [],
    async run() {
      for (;;) {
        await history.pause(random.uniform(10_000, 40_000))
        if (history.isOver) return
        await drain()
      }
    },
    /** A drain can arrive after its cancellation has failed, so the operator cancels whatever is left. */
    async findUnfinished() {
      for (const { name, client } of hosts) {
        const drained = (await client.schedulingStates()).find(({ kind }) => kind === 'drain')
        if (drained === undefined) continue
        await client.peerUncordon(drained.peer, 'drain')
        return `${name} lists a drain`
      }
      return undefined
    }
  }
}
