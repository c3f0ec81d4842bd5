import { expect, it } from '@jest/globals'
import { namedPeersLogger } from '../../src/peer/named-peers-logger.ts'

const KNOWN = '12D3KooWGzxzKZYveHXtpG6AsrUJBcWxHBFS2HsEoGTxrMLvKXtf'
const UNKNOWN = '12D3KooWJ8YAF6DiRxrzcxoeUVjSANYxyxU55ruFgNvQB4EHibpG'

function logged(message: string): string[] {
  const lines: string[] = []
  const write = (line: string): void => void lines.push(line)
  const logger = { forComponent: () => ({ error: write, warn: write, info: write, debug: write }) }
  namedPeersLogger(logger, (peer) => (peer === KNOWN ? 'node1' : peer))
    .forComponent('cluster')
    .warn(message)
  return lines
}

it('names each known peer', () => {
  expect(logged(`${KNOWN} cannot reach ${UNKNOWN}; "x" from ${KNOWN}: refused`)).toEqual([
    `node1 (${KNOWN}) cannot reach ${UNKNOWN}; "x" from node1 (${KNOWN}): refused`
  ])
})

it('keeps the alert of the Go release in front of the name', () => {
  const alert = `metric alert for ping: Peer: ${KNOWN}.`
  expect(logged(alert)).toEqual([`${alert} Name: node1.`])
})

it.each([
  `node1 (${KNOWN}) is down`,
  `cannot dial /ip4/10.0.0.1/tcp/9096/p2p/${KNOWN}`,
  `Run "ipfs-cluster-ctl peers rm ${KNOWN}"`,
  `metric alert for ping: Peer: ${UNKNOWN}.`,
  `Peer added ${KNOWN}`,
  `    - ${KNOWN}`
])('does not change %s', (message) => {
  expect(logged(message)).toEqual([message])
})
