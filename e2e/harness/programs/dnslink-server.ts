/**
 * Usage: ADDRESS FILE. A DNS server whose TXT records are the lines of FILE, as `NAME TEXT`. It fails while the file is empty.
 */
import { createSocket } from 'node:dgram'
import { readFileSync } from 'node:fs'
import { isIPv6 } from 'node:net'
import { decode, encode, RECURSION_AVAILABLE } from 'dns-packet'

const SERVER_FAILURE = 2
const NO_SUCH_DOMAIN = 3
/** A longer text consists of several strings. */
const STRINGS = /.{1,255}/g

const [host = '', file = ''] = process.argv.slice(2)
const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4')
socket.on('message', (query, { port, address }) => {
  const { id, questions = [] } = decode(query)
  const lines = readFileSync(file, 'utf8').split('\n').filter(Boolean)
  const answers = questions.flatMap(({ name, type }) =>
    lines
      .filter((line) => type === 'TXT' && line.startsWith(`${name.toLowerCase()} `))
      .map((line) => ({ name, type: 'TXT' as const, data: [...(line.slice(name.length + 1).match(STRINGS) ?? [])] }))
  )
  const failure = lines.length === 0 ? SERVER_FAILURE : NO_SUCH_DOMAIN
  const flags = RECURSION_AVAILABLE | (answers.length === 0 ? failure : 0)
  socket.send(encode({ type: 'response', id, flags, questions, answers }), port, address)
})
socket.bind(53, host, () => console.log('listening'))
