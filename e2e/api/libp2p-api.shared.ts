import { libp2pClient } from '@ipfs-cluster/client/libp2p'
import { createIdentity, formatIdentity } from '@ipfs-cluster/config'
import { rawCid } from '../harness/cids.ts'

/** Settings of a peer whose REST API has a libp2p host of its own. */
export async function ownHost(port: number): Promise<{ env: Record<string, string>; address: string }> {
  const { id = '', private_key: key = '' } = JSON.parse(formatIdentity(await createIdentity())) as Record<
    string,
    string
  >
  const listen = `/ip4/127.0.0.1/tcp/${port}`
  const env = {
    CLUSTER_RESTAPI_LIBP2PLISTENMULTIADDRESS: listen,
    CLUSTER_RESTAPI_ID: id,
    CLUSTER_RESTAPI_PRIVATEKEY: key
  }
  return { env, address: `${listen}/p2p/${id}` }
}

/** Pins a CID with this name over libp2p. Returns the names of all pins. */
export async function pinAndList(address: string, name: string): Promise<string[]> {
  const client = libp2pClient({ host: address })
  try {
    await client.pin(rawCid(name), { name })
    return (await Array.fromAsync(client.allocations())).map((pin) => pin.name)
  } finally {
    await client.close()
  }
}
