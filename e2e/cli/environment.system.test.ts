import { expect, it } from '@jest/globals'
import { temporaryDirectory } from '../harness/directory.ts'
import { Peer } from '../harness/peer.ts'

it('reports a misspelled variable in the log, config validate, doctor and init', async () => {
  using directory = temporaryDirectory()
  const peer = await Peer.init({
    directory: directory.path,
    env: { CLUSTER_RESTAPI_BASIC_AUTH_CREDENTIALS: 'user:hunter2' }
  })
  await peer.start().finally(() => peer.stop())
  const outcomes = [
    peer.daemon,
    await peer.service(['config', 'validate']),
    await peer.service(['doctor']),
    await peer.service(['init', '--force'])
  ]
  for (const { stdout, stderr } of outcomes) {
    expect(stdout + stderr).toMatch(/CLUSTER_RESTAPI_BASIC_AUTH_CREDENTIALS.*CLUSTER_RESTAPI_BASICAUTHCREDENTIALS/s)
    expect(stdout + stderr).not.toContain('hunter2')
  }
})
