import { realpathSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { runProgram } from '../harness/process.ts'
import { until } from '../harness/until.ts'

/** The overrides of docs/reference/rest-api.md#generate-a-client, and no formatting of the generated code. */
const CONFIG = {
  content_type_overrides: {
    'application/x-ndjson': 'application/octet-stream',
    'application/x-tar': 'application/octet-stream'
  },
  post_hooks: []
}

needs('openapi-python-client').describe('a client from openapi-python-client', () => {
  it('uploads files, lists the pins and downloads a file', async () => {
    using directory = temporaryDirectory()
    await using cluster = new TestCluster()
    const peer = await cluster.add(OUR_BINS, { ipfsPort: undefined, env: { CLUSTER_IPFSNODE_PROFILE: 'offline' } })
    await until(async () => (await fetch(`${peer.rest}/health/ready`)).ok)
    writeFileSync(join(directory.path, 'config.json'), JSON.stringify(CONFIG))
    const generator = realpathSync(pathOf('openapi-python-client'))
    const options = { cwd: directory.path, env: { PYTHONPATH: directory.path } }

    const flags = `--url ${peer.rest}/openapi.json --config config.json --meta none --output-path cluster`
    const generated = await runProgram(generator, ['generate', '--fail-on-warning', ...flags.split(' ')], options)
    expect(generated.code === 0 ? '' : generated.stdout + generated.stderr).toBe('')

    // The environment of the generator has the libraries that the client needs.
    const script = join(import.meta.dirname, 'generated-client.py')
    const { stdout, stderr } = await runProgram(join(dirname(generator), 'python'), [script, peer.rest], options)
    expect(stderr).toBe('')
    expect(JSON.parse(stdout)).toEqual({
      // Version 1 implies raw leaves, unless the client also sends the default of `raw-leaves`.
      file: expect.stringMatching(/^bafkrei/),
      pins: ['directory', 'file'],
      statuses: ['directory', 'file'],
      download: 'c.txt'
    })
  })
})
