import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { needs } from '../../../scripts/jest/needs.ts'
import { until } from '../../harness/until.ts'
import { Kubernetes } from './cluster.ts'
import { Release } from './release.ts'

const TIMEOUT = 1_800_000

/** Small requests let both releases fit on two cores. */
const VALUES =
  'ipfs.embedded=true,resources.requests.cpu=10m,backup.enabled=true,metrics.enabled=true,metrics.dashboard.enabled=true'

interface File {
  readonly cid: string
  readonly sha256: string
}

/** Adds 1 MB of random bytes to these pods, or to every pod if none is given. */
async function add(release: Release, ...pods: number[]): Promise<File> {
  const names = pods.map((pod) => `ipfs-cluster-${pod}`).join(',')
  const flags = pods.length === 0 ? '' : `--rmin ${pods.length} --rmax ${pods.length} --allocations ${names}`
  const script = `head -c 1000000 /dev/urandom > file; ctl add -Q --wait ${flags} file; sha256sum file; rm file`
  const [cid = '', sha256 = ''] = (await release.exec(pods[0] ?? 0, script)).split(/\s+/)
  return { cid, sha256 }
}

/** Reads the files from the gateway of the IPFS node in pod 0. */
async function expectReadable(release: Release, files: readonly File[]): Promise<void> {
  const script = files.map(({ cid }) => `timeout 120 wget -qO- http://127.0.0.1:8080/ipfs/${cid} | sha256sum`)
  expect((await release.exec(0, script.join(';'))).match(/\w{64}/g)).toEqual(files.map(({ sha256 }) => sha256))
}

/** Returns a response of the REST API of pod 0. */
async function get(release: Release, path: string): Promise<unknown> {
  return JSON.parse(await release.exec(0, `wget -qO- "http://$CLUSTER_CREDENTIALS@127.0.0.1:9094${path}"`))
}

/** Adds a file that only pods 3 and 4 store. Reading it before they leave would cache it on another pod. */
async function addToLastPods(release: Release): Promise<File> {
  await release.helm('test', '--logs')
  const file = await add(release, 3, 4)
  const status = (await get(release, `/pins/${file.cid}`)) as {
    peer_map: Record<string, { peername: string; status: string }>
  }
  const holders = Object.values(status.peer_map).filter((each) => each.status === 'pinned')
  expect(holders.map(({ peername }) => peername).toSorted()).toEqual(['ipfs-cluster-3', 'ipfs-cluster-4'])
  return file
}

needs('kubernetes').describe('the Helm chart on Kubernetes', () => {
  const cluster = new Kubernetes()
  beforeAll(() => cluster.start(), TIMEOUT)
  afterAll(() => cluster.stop(), TIMEOUT)

  it.concurrent.each(['crdt', 'raft'])(
    'keeps all content through scaling, a rollback and restarts with %s',
    async (consensus) => {
      const release = new Release(cluster, consensus)
      const files: File[] = []
      const verify = async (step: string): Promise<void> => {
        await expectReadable(release, files)
        const { quorum } = (await get(release, '/overview')) as { quorum?: number }
        expect(quorum).toBe(consensus === 'raft' ? 2 : undefined)
        process.stderr.write(`${consensus}: ${files.length} files are intact after ${step}\n`)
      }

      await release.install(`consensus=${consensus},${VALUES}`)
      expect(await release.helm('test', '--logs')).toContain('ipfs-cluster-2 is ready and reaches all 3 pods')
      files.push(await add(release), await add(release, 1, 2))
      await release.exec(0, 'ctl user add alice')
      expect(await release.backUp()).toMatch(/backup-\w+\.json: .*"pins":2,"records":[1-9]/)

      // One pod can neither store two replicas nor form a quorum of three members.
      await expect(release.upgrade('replicas=1,drain.timeoutSeconds=15')).rejects.toThrow('pre-upgrade')
      expect(await release.kubectl('logs', 'job/ipfs-cluster-pre-upgrade')).toContain(
        consensus === 'raft' ? 'Raft would lose quorum' : 'the drain did not complete: pins left'
      )
      expect(await release.kubectl('get', 'statefulset/ipfs-cluster', '--output=jsonpath={.spec.replicas}')).toBe('3')
      expect(await get(release, '/peers/scheduling')).toEqual([])
      await verify('a refused scale-down')

      if (consensus === 'crdt') {
        const interrupted = release.upgrade('replicas=1').catch(String)
        await until(async () => ((await get(release, '/peers/scheduling')) as unknown[]).length === 2)
        await release.kubectl('delete', 'pods', '--selector=job-name=ipfs-cluster-pre-upgrade')
        expect(await interrupted).toContain('pre-upgrade')
        expect(await get(release, '/peers/scheduling')).toEqual([])
        await verify('an interrupted scale-down')
      }

      await release.upgrade('replicas=5')
      files.push(await addToLastPods(release))
      await release.upgrade('replicas=3')
      await verify('scaling from 3 to 5 to 3')

      await release.upgrade('replicas=5')
      files.push(await addToLastPods(release))
      await release.helm('rollback')
      await release.rollout()
      await verify('scaling onto the old volumes and rolling back')

      const states = await get(release, '/peers/scheduling')
      await release.upgrade('repair.after=20m')
      await verify('a rolling upgrade')

      await release.kubectl('delete', 'pods', '--selector=app.kubernetes.io/name=ipfs-cluster')
      await release.rollout()
      await release.helm('test', '--logs')
      expect(await get(release, '/peers/scheduling')).toEqual(states)
      files.push(await add(release, 1, 2))
      await verify('deleting all pods')
    },
    TIMEOUT
  )
})
