/** Usage: ADDRESS FILE. A DNS server with one DNSLink for all names, read from FILE. It fails while the file is empty. */
import { createSocket } from 'node:dgram'
import { readFileSync } from 'node:fs'
import { isIPv6 } from 'node:net'
import { decode, encode } from 'dns-packet'

const SERVER_FAILURE = 2

const [host = '', file = ''] = process.argv.slice(2)
const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4')
socket.on('message', (query, { port, address }) => {
  const { id, questions = [] } = decode(query)
  const path = readFileSync(file, 'utf8')
  const answers = questions.flatMap(({ name, type }) =>
    type === 'TXT' && path ? { name, type, data: `dnslink=${path}` } : []
  )
  socket.send(encode({ type: 'response', id, flags: path ? 0 : SERVER_FAILURE, questions, answers }), port, address)
})
socket.bind(53, host, () => console.log('listening'))
