// pin-parts.ts IPFS_PORT FILE [sync] [ipfs]: responds to each POST /pins/{cid} like a peer that does only these parts of the
// work: syncs a record to the file, shared by all requests that wait; has the IPFS node pin the CID after the response.
import { open } from 'node:fs/promises'
import { createServer } from 'node:http'
import { emptyPin, encodePinLine, parseCid } from '@ipfs-cluster/api'
import { ipfsHttp } from '@ipfs-cluster/core/ipfs'
import { GroupCommit } from '@ipfs-cluster/utils'
import { listen } from '../lib/floor-parts.ts'

/** Bytes that a peer writes for a pin. */
const RECORD = Buffer.alloc(300, 'x')

const [ipfsPort = '', path = '', ...parts] = process.argv.slice(2)
const file = await open(path, 'a')
const ipfs = ipfsHttp({ nodeMultiaddress: `/ip4/127.0.0.1/tcp/${ipfsPort}` })({})
const disk = new GroupCommit<Buffer>({
  commit: async (records) => {
    await file.write(Buffer.concat(records))
    await file.datasync()
  },
  sizeOf: (record) => record.length,
  maxSize: 1 << 20,
  maxWaiting: 1000
})

async function respond(url: string): Promise<string> {
  const pin = emptyPin(parseCid(url.slice('/pins/'.length)))
  if (parts.includes('sync')) await disk.add(RECORD)
  if (parts.includes('ipfs')) void ipfs.pin(pin)
  return encodePinLine(pin)
}

const server = createServer((request, response) => {
  void respond(request.url ?? '').then((body) => {
    response.writeHead(200, ['Content-Type', 'application/json', 'Content-Length', String(body.length)]).end(body)
  })
})
listen(server)
