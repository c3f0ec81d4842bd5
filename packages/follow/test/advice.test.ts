import { testHealth } from '@ipfs-cluster/testing/core/health/support'
import { expect, it } from '@jest/globals'
import { clusterChecks } from '../../core/src/health/cluster-checks.ts'
import { forVolunteer, isRoutine } from '../src/advice.ts'

const COMMAND = 'ipfs-cluster-follow friends'
const CHECKS = [...clusterChecks, ...testHealth().checks].map(({ name }) => name)

it.each(CHECKS)('drops the check %s, or replaces its advice', (name) => {
  const line = forVolunteer(`health check ${name} is warning: a problem. Next: add a peer`, COMMAND)
  expect(line ?? '').not.toMatch(/add a peer|ipfs-cluster-(ctl|service)/)
  expect(forVolunteer(`health check ${name} is ok again: all is well`, COMMAND) === undefined).toBe(line === undefined)
})

it.each([
  [
    'health check capacity is warning: it is full. Next: add a peer',
    /^health check capacity is warning: it is full\. Next: .*--storage$/
  ],
  ['a pin has failed. Run "ipfs-cluster-ctl recover". It is retried', /^a pin has failed\. It is retried$/],
  ['the limit is reached (limits.storage)', /CLUSTER_LIMITS_STORAGE/]
])('adapts %j', (message, expected) => {
  expect(forVolunteer(message, COMMAND)).toMatch(expected)
})

it.each([
  ['        /ip4/127.0.0.1/tcp/9096/p2p/12D3KooW', true],
  ['    - 12D3KooW', true],
  ['pinned QmX1Lr', true],
  ['** IPFS Cluster is READY **', false],
  ['waiting for the IPFS node: connection refused', false],
  ['3 of 3 CIDs are pinned; the IPFS node holds 0.0 MB', false]
])('omits %j on a terminal: %j', (message, expected) => {
  expect(isRoutine(message)).toBe(expected)
})
