import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { root } from '../../scripts/lib/project.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { pinMany } from '../harness/pins.ts'
import { runProgram } from '../harness/process.ts'
import type { Outcome } from '../harness/process.ts'
import { until } from '../harness/until.ts'

const read = (path: string): string => readFileSync(join(root, 'deploy', path), 'utf8')

/** The scripts, changed to use `$STATE_DIRECTORY` and the peer at `$PORT`. */
const JOBS = {
  'the systemd timer': (/^ExecStart=.* -c '(.*)'$/m.exec(read('systemd/ipfs-cluster-backup.service'))?.[1] ?? '')
    .replaceAll('%%', '%')
    .replace('/usr/local/bin/ipfs-cluster-ctl', 'ipfs-cluster-ctl --host /ip4/127.0.0.1/tcp/$PORT'),
  'the Helm chart': read('helm/ipfs-cluster/jobs/backup.sh')
    .replace('cd /backup', 'cd "$STATE_DIRECTORY"')
    .replace('/dns4/$host/tcp/9094', '/ip4/$host/tcp/$PORT')
}

it.each(Object.entries(JOBS))('%s never displaces a backup by that of an empty peer', async (_, script) => {
  using directory = temporaryDirectory()
  const files = (): string[][] =>
    readdirSync(directory.path).map((name) => [name, readFileSync(join(directory.path, name), 'utf8')])
  const backUp = async (pins: number): Promise<Outcome> => {
    await using cluster = new TestCluster()
    const peer = await cluster.add()
    if (pins > 0) await pinMany(peer, 'backed up', pins)
    await until(async () => (await fetch(`${peer.rest}/health/ready`)).ok)
    const env = {
      PATH: `${OUR_BINS}:${process.env['PATH']}`,
      STATE_DIRECTORY: directory.path,
      PORT: String(peer.restPort),
      HOSTS: '127.0.0.1',
      KEEP: '1'
    }
    return await runProgram('/bin/sh', ['-c', script], { env })
  }

  expect(await backUp(2)).toMatchObject({ code: 0, stderr: '' })
  const good = files()
  const backup = expect.stringContaining('"pins":2,')
  expect(good).toEqual([
    [expect.stringMatching(/^backup-\w+\.json$/), backup],
    ['latest.json', backup]
  ])
  const refused = await backUp(0)
  expect(refused.stderr).toContain('the peer has no pins')
  expect(refused.code).not.toBe(0)
  expect(files()).toEqual(good)
})
