// list-floor.ts IPFS_PORT FOLDER [PORT ...]: lists the status of pins like a peer without libp2p and codecs. POST /pins/{cid}
// stores a pin. GET /pins compares the stored pins with those of the IPFS node, and merges the lists of the other ports.
import { once } from 'node:events'
import { createServer, request } from 'node:http'
import type { IncomingMessage } from 'node:http'
import { text } from 'node:stream/consumers'
import { ClassicLevel } from 'classic-level'
import { listen } from '../lib/floor-parts.ts'

/** Texts as long as a stored pin, and as an entry of `peer_map`. */
const PIN = 'x'.repeat(54)
const ENTRY = 'x'.repeat(290)

const [ipfsPort = '', location = '', ...others] = process.argv.slice(2)
const store = new ClassicLevel(location)

async function call(port: string, method: string, path: string): Promise<string> {
  const [response] = (await once(request({ port, host: '127.0.0.1', method, path }).end(), 'response')) as [
    IncomingMessage
  ]
  return text(response)
}

async function list(): Promise<string> {
  const [pins, listed, ...lists] = await Promise.all([
    store.iterator().all(),
    call(ipfsPort, 'POST', '/api/v0/pin/ls?stream=true&type=recursive'),
    ...others.map((port) => call(port, 'GET', '/pins'))
  ])
  const held = new Set(listed.match(/(?<="Cid":")\w+/g))
  if (others.length === 0) return pins.map(([cid]) => `${cid}${held.has(cid) ? 1 : 0}`).join()
  const statuses = lists.map((each) => each.split(','))
  const entries = (i: number): string => statuses.map((each) => `${each[i]?.at(-1)}${ENTRY}`).join()
  return pins.map(([cid, pin], i) => `${cid}${pin}${held.has(cid) ? 1 : 0}${ENTRY}${entries(i)}\n`).join('')
}

async function pin(cid: string): Promise<string> {
  await store.put(cid, PIN)
  return call(ipfsPort, 'POST', `/api/v0/pin/add?arg=${cid}`)
}

const server = createServer(({ method, url = '' }, response) => {
  void (method === 'GET' ? list() : pin(url.slice('/pins/'.length))).then((body) => response.end(body))
})
listen(server)
