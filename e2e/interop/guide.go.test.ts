import { dirname } from 'node:path'
import { expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { MIGRATION_GUIDE } from '../docs/scenarios.ts'
import { GuideMachines } from '../harness/guide-machines.ts'
import { readSteps } from '../harness/guide.ts'

const MACHINES = ['node1', 'node2', 'node3']

needs('go-release', 'kubo', 'bash', 'curl', 'tar').describe('an operator with three peers of the Go release', () => {
  it('migrates and rolls back by following the guide, without losing pins', async () => {
    const goBins = pathOf('go-release')
    const kubo = pathOf('kubo')
    await using machines = await GuideMachines.open([goBins, dirname(kubo)])
    const terminals = await Promise.all(MACHINES.map((name) => machines.terminal(name)))
    const onAll = async (commands: string): Promise<string[]> => {
      const transcripts = await Promise.all(terminals.map((terminal) => terminal.run(commands)))
      expect(transcripts.flatMap(({ failures }) => failures)).toEqual([])
      return transcripts.map(({ output }) => output)
    }
    const addresses = await onAll(installation(goBins, kubo))
    await onAll(`printf '${addresses.join('\\n')}' > /var/lib/ipfs/.ipfs-cluster/peerstore
      systemctl start ipfs-cluster
      until ipfs-cluster-ctl id > /dev/null 2>&1; do sleep 0.2; done`)
    await machines.run('node1', 'echo precious > file; ipfs-cluster-ctl add --wait file')
    for (const step of readSteps(MIGRATION_GUIDE)) await machines.reader.follow(step)
    const pins = await onAll('ipfs-cluster-ctl pin ls; ls /var/lib/ipfs/.ipfs-cluster')
    for (const output of pins) expect(output).toMatch(/^Qm\w+ .*[^]*\npebble\n/)
  }, 400_000)
})

/** Installs Kubo, a Go peer with its default datastore, and a custom systemd unit. */
function installation(goBins: string, kubo: string): string {
  return `
    useradd --system --home-dir /var/lib/ipfs ipfs
    install -d -o ipfs -g ipfs /var/lib/ipfs
    cp ${goBins}/ipfs-cluster-{service,ctl} ${kubo} /usr/local/bin/
    export HOME=/var/lib/ipfs CLUSTER_SECRET=${'5e'.repeat(32)}
    runuser -u ipfs -- ipfs init > /dev/null
    runuser -u ipfs -- ipfs daemon > /dev/null 2>&1 9>&- &
    runuser -u ipfs -- ipfs-cluster-service init > /dev/null 2>&1
    echo '[Service]
User=ipfs
Environment=HOME=/var/lib/ipfs
ExecStart=/usr/local/bin/ipfs-cluster-service daemon' > /etc/systemd/system/ipfs-cluster.service
    # Without --api, this command locks the repository, and a daemon that starts meanwhile fails.
    until ipfs --api /ip4/127.0.0.1/tcp/5001 id > /dev/null 2>&1; do sleep 0.2; done
    id=$(sed -n 's/.*"id": "\\(.*\\)".*/\\1/p' /var/lib/ipfs/.ipfs-cluster/identity.json)
    echo "/ip4/$(hostname -I | tr -d ' ')/tcp/9096/p2p/$id"`
}
