import { expect, it } from '@jest/globals'
import { readFileSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { needs } from '../../scripts/jest/needs.ts'
import { root } from '../../scripts/lib/project.ts'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { runProgram } from '../harness/process.ts'

/** The executable that the build has made, and that all other tests run. */
const EXECUTABLE = join(root, 'packages/ctl/dist/bin/ipfs-cluster-ctl')
const LAUNCHER = join(root, 'packages/ctl/bin/ipfs-cluster-ctl')

needs('bun').describe('the executable of ipfs-cluster-ctl', () => {
  it('is linked into dist/bin', () => {
    expect(realpathSync(join(root, 'dist/bin/ipfs-cluster-ctl'))).toBe(EXECUTABLE)
  })

  it.each(['packages', 'node_modules'])('does not contain the path of %s in the checkout', (directory) => {
    expect(readFileSync(EXECUTABLE).includes(join(root, directory))).toBe(false)
  })

  needs('qemu').it(
    'names the missing feature on the default CPU of QEMU, and runs on the oldest supported one',
    async () => {
      const runOn = (cpu: string): Promise<unknown> => runProgram('qemu-x86_64', ['-cpu', cpu, EXECUTABLE, '--version'])
      expect(await runOn('qemu64')).toMatchObject({ code: 1, stderr: expect.stringContaining('lacks SSE4.2') })
      expect(await runOn('Nehalem')).toMatchObject({ code: 0, stdout: expect.stringContaining('version') })
    }
  )

  it('prints the same as the Node bundle', async () => {
    await using cluster = new TestCluster()
    const peer = await cluster.add(OUR_BINS, { ipfsPort: undefined })
    const host = ['--host', `/ip4/127.0.0.1/tcp/${peer.restPort}`]
    const added = await runProgram(EXECUTABLE, [...host, 'add', '--quieter', '--wait', import.meta.filename])
    expect(added).toMatchObject({ code: 0, stdout: expect.stringMatching(/^Qm\w+\n$/) })
    const commands = [
      ['version'],
      ['pin', 'ls'],
      ['--enc', 'json', 'pin', 'ls'],
      ['backup', 'restore', import.meta.filename],
      ['status', 'no CID'],
      ['help', 'pin']
    ]
    for (const command of commands) {
      const args = [...host, ...command]
      const onNode = await runProgram(LAUNCHER, args, { env: { IPFS_CLUSTER_CTL_FORM: 'node' } })
      expect(await runProgram(EXECUTABLE, args)).toEqual(onNode)
    }
  })
})
