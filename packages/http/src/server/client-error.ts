import type { Socket } from 'node:net'
import { refuseConnection } from '../reply/linger.ts'

interface ParserError extends Error {
  code?: string
  rawPacket?: Buffer
}

const REQUEST_LINE = /^[!#$%&'*+.^_`|~\w-]+ \S+ HTTP\/1\.[01]\r?\n/

/**
 * Responds to input that node:http cannot parse, with the texts of the Go release
 * (docs/dev/spec/rest.md#2-common-rules).
 *
 * @param maxHeaderSize - the limit of the server on the URL and the headers, in bytes
 */
export function respondToClientError(error: ParserError, socket: Socket, maxHeaderSize: number): void {
  if (error.code === 'ECONNRESET' || error.code === 'ERR_HTTP_REQUEST_TIMEOUT') socket.destroySoon()
  // The parser reports each further piece of input too, so only a socket that is still writable gets a response.
  else if (socket.writable) refuseConnection(socket, responseTo(error, maxHeaderSize))
}

function responseTo(error: ParserError, maxHeaderSize: number): string {
  if (error.code === 'HPE_HEADER_OVERFLOW') {
    const problem = `the URL and the headers exceed ${maxHeaderSize} bytes`
    const advice = 'Shorten the name, metadata or arguments, or raise max_header_bytes of this API in service.json'
    return plain('431 Request Header Fields Too Large', `: ${problem}. ${advice}`)
  }
  const start = error.rawPacket?.subarray(0, 8192).toString('latin1') ?? ''
  if (error.code === 'HPE_INVALID_METHOD' && REQUEST_LINE.test(start)) {
    return 'HTTP/1.1 405 Method Not Allowed\r\nVary: Origin\r\nContent-Length: 0\r\nConnection: close\r\n\r\n'
  }
  return plain('400 Bad Request')
}

function plain(status: string, detail = ''): string {
  return `HTTP/1.1 ${status}\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n${status}${detail}`
}
