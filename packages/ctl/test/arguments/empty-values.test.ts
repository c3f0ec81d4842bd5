import { describeEmptyValues } from '@ipfs-cluster/testing/cli-kit/empty-values.shared'
import { describe, expect, it } from '@jest/globals'
import { program } from '../../src/program.ts'
import { run } from '../run.ts'
import { ServedContent } from '../served-content.ts'

const served = new ServedContent()
const RULES = ['require', 'forbid', 'spread', 'after']

describeEmptyValues({
  program,
  run: async (argv, env) => {
    const outcome = await served.ctl(argv, env)
    expect([argv, served.traffic.requests]).toEqual([argv, []])
    return outcome
  },
  clearing: [
    'pin set --name',
    'pin set --policy',
    ...['add', 'set'].flatMap((verb) => RULES.map((rule) => `policy ${verb} --${rule}`)),
    ...['add', 'set'].flatMap((verb) => [`user ${verb} --policy`, `user ${verb} --allow-policies`])
  ]
})

describe('with a pin and an alias', () => {
  const deploy = (): Promise<string> =>
    served.outputOf(['add', '-Q', '-w', '--wait', '--alias', 'site', '-'], {}, 'text')

  it('refuses an empty part of an argument', async () => {
    const cid = await deploy()
    const before = await served.outputOf(['--enc', 'json', 'alias', 'show', 'site'])
    const aliases = ['@', 'root:', ':site', 'site@', '@1', 'site/', 'site/stdin/', '/stdin']
    const lines = [
      ...aliases.flatMap((name) => [`alias rm --force ${name}`, `alias show ${name}`, `alias set ${name} ${cid}`]),
      ...['@', '@root:', '@:site', '@site@', '@site@/stdin', '@/stdin', '/ipfs/', '/ipns/'].flatMap((path) => [
        `ls ${path}`,
        `get -o ${served.at('out')} ${path}`
      ]),
      `alias put site/ --cid ${cid}`,
      'alias mv site/stdin site/',
      'alias mv site/ site/a',
      `pin set --metadata - ${cid}`,
      'backup restore --user a, file',
      'token rm ict_'
    ]
    for (const line of lines) {
      const { status } = await served.ctl(line.split(' '))
      expect([line, status]).not.toEqual([line, 0])
    }
    expect(await served.outputOf(['--enc', 'json', 'alias', 'show', 'site'])).toBe(before)
  })

  it('keeps the empty values of the Go release', async () => {
    const cid = await deploy()
    expect(await served.outputOf(['pin', 'ls', '--filter', '', ''], { CLUSTER_CREDENTIALS: '' })).toContain(cid)
    expect(await served.outputOf(['pin', 'add', '--name=', '--allocations=', '--expire-in=', cid])).toContain(cid)
  })
})

it.each([
  [['add', '--archive', ''], {}, 'argument 1 is empty'],
  [['pin', 'ls', '--count', ''], {}, 'argument 1 is empty'],
  [['context', 'add', 'prod', '--token', '-'], {}, 'the token on standard input is empty'],
  [['pin', 'import', '--from', 'cluster=HOST'], { CLUSTER_IMPORT_AUTH: '' }, 'CLUSTER_IMPORT_AUTH is empty']
])('refuses %j with %j', async (words, env, message) => {
  const argv = ['--host', served.host, ...words.map((word) => word.replace('HOST', served.host))]
  const login = { CLUSTER_TOKEN: (await served.peer.user({ role: 'admin' })).token }
  expect(await run(argv, { HOME: served.home, ...login, ...env })).toMatchObject({
    status: 1,
    stderr: expect.stringContaining(message)
  })
})

it('prints the help despite an empty variable', async () => {
  expect(await served.ctl(['pin', 'ls', '--help'], { CLUSTER_TOKEN: '' })).toMatchObject({ status: 0 })
})
