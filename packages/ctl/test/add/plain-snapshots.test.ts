/** A backup is no request to publish. */
import { beforeEach, describe, expect, it } from '@jest/globals'
import { randomUUID } from 'node:crypto'
import { previewSnapshot, writeSnapshot } from '../../../snapshots/src/index.ts'
import { ServedContent } from '../served-content.ts'
import { connect } from '../trust/drivers.ts'
import { JOB, Machine, outcome } from '../trust/machine.ts'

const REFUSED = outcome(1, 'the snapshot is not encrypted, and the cluster may publish it')

function machineOn(served: ServedContent, env?: Record<string, string>, alias = `a${randomUUID()}`): Machine {
  const machine = new Machine(served, randomUUID(), alias, env)
  machine.write({ '.ssh/key': randomUUID() })
  return machine
}

describe('in a public cluster', () => {
  const served = new ServedContent({ ipfsNetwork: 'public' })
  let machine: Machine
  beforeEach(() => {
    machine = machineOn(served)
  })

  it.each([JOB, `${JOB} --force`, `${JOB} --dry-run`, 'add --archive', 'add --archive --no-pin'])(
    '"%s" is refused before it sends anything',
    async (command) => {
      const refused = await machine.run(`${command} ~/tree`)
      expect(refused).toMatchObject({ ...REFUSED, stdout: '' })
      expect(refused.stderr).toContain('the IPFS node of peer0 is public')
      expect(served.traffic.up).toBe(0)
      expect(refused.stderr.match(/(?<=^hint: ).*/gm)).toEqual([
        'To encrypt it, run "ipfs-cluster-ctl key add". Then run this command with "--encrypt" from now on.',
        'Only if anyone may read all of its files, run this command with "--encrypt=false" from now on.'
      ])
    }
  )

  it('continues an alias that is plain already, from any machine', async () => {
    const alias = `a${randomUUID()}`
    await machineOn(served, {}, alias).succeed(`${JOB} --source job --encrypt=false ~/tree`)
    await machineOn(served, {}, alias).succeed(`${JOB} --source job ~/tree`)
  })

  it('refuses an alias that allows plaintext, but has none yet', async () => {
    const alias = `a${randomUUID()}`
    const first = machineOn(served, {}, alias)
    await first.succeed('key add')
    await first.succeed(`${JOB} --source job --encrypt ~/tree`)
    await first.succeed('alias set NAME --encrypt=false')
    expect(await machineOn(served, {}, alias).run(`${JOB} --source job ~/tree`)).toMatchObject(REFUSED)
  })

  it.each(['add -r ~/tree', 'add -r --alias NAME ~/tree', 'add --archive --encrypt ~/tree'])(
    '"%s" does not ask for the privacy',
    async (command) => {
      await machine.succeed('key add')
      await machine.succeed(`${command} --hidden`)
      expect(served.traffic.requests).not.toContain('/privacy')
    }
  )

  it('applies the same rule in the library', async () => {
    await using client = connect(served, { name: 'root' })
    const source = machine.at('tree')
    const refusal = { code: 'ERR_PUBLIC_CLUSTER' }
    await expect(writeSnapshot(client, { source, encrypt: 'unset' })).rejects.toMatchObject(refusal)
    await expect(previewSnapshot(client, { source, encrypt: 'unset' }).next()).rejects.toMatchObject(refusal)
    await expect(writeSnapshot(client, { source })).rejects.toMatchObject({ code: 'ERR_NO_KEY' })
    await writeSnapshot(client, { source, encrypt: false })
  })
})

describe('with a node that does not report its network', () => {
  const served = new ServedContent({ ipfsNetwork: undefined })

  it('the cluster counts as public', async () => {
    expect(await machineOn(served).run(`${JOB} ~/tree`)).toMatchObject(outcome(1, 'not known to have a swarm key'))
  })
})

describe('in a private cluster', () => {
  const served = new ServedContent()

  it.each(['full', 'deploy', 'add-only'] as const)('a user with the scope %s needs no flag', async (scope) => {
    const { token } = await served.peer.user({}, { scope })
    await machineOn(served, { CLUSTER_TOKEN: token }).succeed('add --archive ~/tree')
  })
})
