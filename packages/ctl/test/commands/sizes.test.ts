import { randomBlock } from '@ipfs-cluster/testing/core/controllers/sizes/dags'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import { expect, it } from '@jest/globals'
import { ctlAt, rowsOf } from '../run.ts'

const served = new ServedPeer()

async function textOf(line: string): Promise<string> {
  const { stdout, stderr } = await ctlAt(served, line)
  return stderr + stdout
}

it('shows known and unknown sizes', async () => {
  const known: string = (await served.root.add('x'.repeat(2000), 'raw-leaves=true')).lines[0].cid
  const unknown = randomBlock(8).cid.toString()
  await served.root.rest(`POST /pins/${unknown}`)
  expect(await textOf(`pin measure ${known}`)).toContain(`${known}  2.0 kB`)
  expect(await textOf('pin ls')).not.toContain('Size')
  expect(await textOf(`pin ls --size ${unknown}`)).toMatch(/ \| Size: unknown\n$/)
  expect(rowsOf(await textOf('--enc table pin ls'))).toContainEqual(expect.stringContaining(`${known} | 2.0 kB | all`))
  for (const command of ['overview', 'safety'])
    expect(await textOf(command)).toContain('\nPinned (before deduplication): 2.0 kB, and 1 pin of unknown size\n')
})
