import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { GuideMachines } from '../harness/guide-machines.ts'
import { GUIDE, readSteps } from '../harness/guide.ts'
import { until } from '../harness/until.ts'

/** Lets through what belongs to connections that there are, and those of the machine with itself. */
const CLOSED_FIREWALL = `
  nft add table inet filter
  nft add chain inet filter input '{ type filter hook input priority 0; policy drop; }'
  nft add rule inet filter input iif lo accept
  nft add rule inet filter input ct state established accept`

/** Milliseconds for a page; it starts up to four peers. */
const LIMIT = 240_000

/** Machines of an operator who does page after page what the guide says. */
needs('namespaces', 'bash', 'curl', 'openssl', 'tar').describe('the guide', () => {
  let machines: GuideMachines

  beforeAll(async () => {
    machines = await GuideMachines.open()
  })
  afterAll(async () => {
    await machines[Symbol.asyncDispose]()
  })

  it(
    'makes a cluster of three machines',
    async () => {
      await follow('get-started/three-machines.md')
    },
    LIMIT
  )

  it(
    'checks that a peer can be stopped',
    async () => {
      await follow('concepts/data-safety.md')
    },
    LIMIT
  )

  it(
    'adds a peer, takes it away, and replaces one that has burnt down',
    async () => {
      await follow('how-to/peers.md', {
        'Add a peer': () => make('node4'),
        'Replace a dead machine': () => machines.destroy('node2')
      })
      await make('node2')
    },
    LIMIT
  )

  it(
    'makes backups and restores one',
    async () => {
      await follow('how-to/backup.md', { Restore: runCron })
    },
    LIMIT
  )

  it(
    'upgrades one machine after the other',
    async () => {
      await follow('how-to/upgrade.md')
    },
    LIMIT
  )

  needs('nftables', 'faketime').it(
    'finds out why a machine does not show up',
    async () => {
      await follow('how-to/troubleshoot.md', {
        'The secret was mistyped': () =>
          make('node5', (commands) => commands.replace(/(?<=CLUSTER_SECRET=).*/, '0123'.repeat(16))),
        'A port is closed': async () => {
          await showsUp('node5')
          await Promise.all(['node1', 'node2', 'node3'].map((name) => run(name, CLOSED_FIREWALL)))
          await run('node5', 'systemctl restart ipfs-cluster-service')
        },
        'A clock is wrong': async () => {
          await showsUp('node5')
          await run('node5', 'faketime -m -f -1h env | grep -E "^(LD_PRELOAD|FAKETIME)=" > /etc/default/ipfs-cluster')
          await run('node5', 'systemctl restart ipfs-cluster-service')
        }
      })
      await showsUp('node5')
    },
    LIMIT
  )

  /** @param events - what happens before the commands of a section */
  async function follow(page: string, events: Readonly<Record<string, () => Promise<void>>> = {}): Promise<void> {
    let section = ''
    for (const step of readSteps(join(GUIDE, page))) {
      if (step.section !== section) await events[step.section]?.()
      section = step.section
      await machines.reader.follow(step)
    }
  }

  /**
   * Makes a peer as the first three.
   *
   * @param mistype - what becomes of the commands on the way to the keyboard
   */
  async function make(machine: string, mistype = (commands: string): string => commands): Promise<void> {
    const steps = readSteps(join(GUIDE, 'get-started/three-machines.md')).filter((step) => step.machines.length === 3)
    for (const step of steps) {
      await machines.reader.follow({ ...step, machines: [machine], commands: mistype(step.commands) })
    }
  }

  /** What cron does at night, with its short search path. */
  async function runCron(): Promise<void> {
    await run('node3', "sed -E 's/^(\\S+ ){5}root //' /etc/cron.d/ipfs-cluster | env -i PATH=/usr/bin:/bin sh")
    expect(await run('node3', 'cat /var/backups/pinset.json')).toContain('"name":"hello"')
  }

  async function showsUp(machine: string): Promise<void> {
    const line = new RegExp(`^${machine} +up `, 'm')
    await until(async () => line.test(await run('node1', 'ipfs-cluster-ctl overview')))
  }

  async function run(machine: string, commands: string): Promise<string> {
    const { output, failures } = await (await machines.terminal(machine)).run(commands)
    expect({ output, failures }).toMatchObject({ failures: [] })
    return output
  }
})
