import { expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS, Peer } from '../harness/peer.ts'
import { LISTEN_FORMS, tryListening } from './addresses.shared.ts'

needs('namespaces').describe('listen_multiaddress', () => {
  it('serves IPv4 and IPv6 on one port, and refuses QUIC alone', async () => {
    expect(await tryListening('CLUSTER_LISTENMULTIADDRESS', ['dualStack', 'quic'], OUR_BINS)).toEqual({
      dualStack: 'works',
      quic: 'refused'
    })
  })

  it('passes the port check of doctor with IPv4 and IPv6 on one port', async () => {
    using directory = temporaryDirectory()
    await using namespace = await Namespace.open()
    const peer = await Peer.init({
      directory: directory.path,
      namespace,
      env: { CLUSTER_LISTENMULTIADDRESS: LISTEN_FORMS.dualStack[0] }
    })
    const { stdout } = await peer.service(['doctor'])
    expect(stdout).toContain('can listen at /ip6/::/tcp/7000')
    expect(stdout).not.toContain('cannot listen')
  })
})
