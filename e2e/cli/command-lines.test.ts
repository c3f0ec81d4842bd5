import { describe, expect, it } from '@jest/globals'
import { isGroup, runProgram } from '@ipfs-cluster/cli-kit'
import type { FlagMap, Program } from '@ipfs-cluster/cli-kit'
import { program as ctl } from 'ipfs-cluster-ctl'
import { followProgram } from 'ipfs-cluster-follow'
import { program as service } from 'ipfs-cluster-service'
import { walk } from '../../packages/lib/cli-kit/src/program.ts'
import { inProcess } from '../../packages/lib/cli-kit/test-suites/replay/in-process.ts'

/** @param goCommands - matches the commands of the Go release, which ignore surplus arguments */
function checkCommands<G extends FlagMap>(program: Program<G>, goCommands: RegExp, globalFlag: string): void {
  const leaves = [...walk(program.commands)].flatMap(([id, node]) => (isGroup(node) ? [] : [{ id, node }]))

  it.each(leaves.filter(({ id }) => !goCommands.test(id)))('$id uses or rejects every argument', async ({ node }) => {
    const { args, strict, usage = '' } = await node.load()
    expect({ isAddition: node.isAddition, strict }).toEqual({ isAddition: true, strict: !usage.includes('...') })
    if (!strict) return
    // Without its groups, some of which need a peer directory.
    const run = inProcess((argv, io) => runProgram({ ...program, commands: [node] }, argv, io))
    const { status, stderr } = await run([node.name, ...Object.keys(args), 'surplus'])
    expect([status, stderr.split('\n')[0]]).toEqual([1, 'error : unexpected argument "surplus"'])
  })

  it.each(leaves)(`$id accepts --${globalFlag} after its name`, async ({ id }) => {
    const before: Program<G>['before'] = async ({ globals }) => Number(globals[globalFlag])
    const run = inProcess((argv, io) => runProgram({ ...program, before }, argv, io))
    expect(await run([...id.split(' '), `--${globalFlag}`, '42'])).toMatchObject({ status: 42 })
  })
}

describe('ipfs-cluster-ctl', () => {
  const goCommands =
    /^(id|peers (ls|rm)|add|pin (add|rm|update|ls)|status|recover|version|health (graph|metrics|alerts|bandwidth)|ipfs gc|commands)$/
  checkCommands(ctl, goCommands, 'host')
})

describe('ipfs-cluster-service', () => {
  checkCommands(service, /^(init|daemon|version|state (export|import|cleanup|crdt (info|dot|mark-\w+)))$/, 'config')
})

describe('ipfs-cluster-follow', () => {
  checkCommands(followProgram('name'), /^name (info|init|run|list)$/, 'config')
})
