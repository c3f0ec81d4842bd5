import { join } from 'node:path'
import { expect } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { Program } from '../harness/process.ts'
import { ROUTER_IP } from '../harness/wan.ts'
import { WanCluster } from './nat.shared.ts'

const GATEWAY = join(import.meta.dirname, '../harness/programs/upnp-gateway.ts')

needs('namespaces', 'nftables').it(
  'a peer behind NAT maps its port by UPnP, and removes the mapping when it stops',
  async () => {
    await using cluster = await WanCluster.open()
    await using cleanup = new AsyncDisposableStack()
    const outside = await cluster.add('public')
    const home = await cluster.addHost('nat')
    if (home.router === undefined) throw new Error('the host has no router')
    const gateway = new Program(process.execPath, [GATEWAY, ROUTER_IP, home.ip], { prefix: home.router.prefix })
    cleanup.defer(async () => void (await gateway.stop()))
    await gateway.waitFor(/listening/)

    const { peer } = await cluster.startOn(home)
    const port = /\/tcp\/(\d+)/.exec(peer.swarmAddress)?.[1] ?? ''
    await gateway.waitFor(new RegExp(`AddAnyPortMapping ${port}\n`))
    expect(() => outside.namespace.run('timeout', '5', 'bash', '-c', `: </dev/tcp/${home.ip}/${port}`)).not.toThrow()

    expect(await peer.stop()).toBe(0)
    await gateway.waitFor(new RegExp(`DeletePortMapping ${port}\n`), 5000)
  }
)
