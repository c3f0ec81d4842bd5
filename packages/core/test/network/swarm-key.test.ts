import { swarmKey } from '@ipfs-cluster/testing/core/network/swarm-key'
import { readVector } from '@ipfs-cluster/testing/core/vectors'
import { expect, it } from '@jest/globals'

interface SecretVector {
  json_value: { swarm_key_file?: string }
  hex?: string
}

it('encodes a secret as the swarm.key of Go peers', async () => {
  const vectors = await readVector<SecretVector[]>('psk.json')
  const good = vectors.filter(({ json_value }) => json_value.swarm_key_file !== undefined)
  expect(good.length).toBeGreaterThan(0)
  for (const { hex = '', json_value } of good) {
    expect(Buffer.from(swarmKey(Buffer.from(hex, 'hex'))).toString()).toBe(json_value.swarm_key_file)
  }
})
