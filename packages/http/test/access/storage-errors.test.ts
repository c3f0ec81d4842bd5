import { ClusterError } from '@ipfs-cluster/api'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import { expect, it, jest } from '@jest/globals'

const served = new ServedPeer()
const cid = 'bafkqaalb'

it.each([
  new ClusterError('ERR_DATASTORE_FULL', 'no disk space left for the datastore /srv/peer: No space left on device'),
  new ClusterError('ERR_DATASTORE', 'the datastore /srv/peer failed'),
  new ClusterError('ERR_RPC_REMOTE', 'write /srv/peer/raft: no space left on device')
])('hides the paths in $code from the role "user" only', async (error) => {
  const user = await served.user()
  using _ = jest.spyOn(served.datastore, 'batch').mockRejectedValue(error)
  const results = [
    await user.rest(`POST /pins/${cid}`),
    await user.rest('POST /pins/batch', { cid }),
    await user.add('listed', 'stream-channels=false'),
    await user.pinsvc('POST /pins', { cid }),
    await user.proxy(`pin/add?arg=${cid}`)
  ]
  expect(results[0]!.status).toBe(error.status)
  for (const { text } of results) {
    expect(text).not.toContain('/srv')
    expect(text).toContain('contact an administrator')
  }
  expect((await served.root.rest(`POST /pins/${cid}`)).text).toContain('/srv/peer')
})
