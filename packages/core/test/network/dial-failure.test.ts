import { describe, expect, it } from '@jest/globals'
import { dialFailure } from '../../src/network/dial-failure.ts'

const refused = Object.assign(new Error('connect ECONNREFUSED 127.0.0.1:1'), { code: 'ECONNREFUSED' })
const call = { target: 'peer X', addresses: ['/ip4/127.0.0.1/tcp/1'], hasWrongSecret: false }

describe('dialFailure', () => {
  it('describes each cause once', () => {
    const many = new AggregateError([refused, refused, new Error('The operation was aborted due to timeout')])
    const { code, message } = dialFailure(many, call)
    expect(code).toBe('ERR_PEER_UNREACHABLE')
    expect(message).toBe('failed to dial peer X (/ip4/127.0.0.1/tcp/1): connection refused; connection timed out')
  })

  it('reports a different secret, unless there was no response', () => {
    const broken = new Error('read ECONNRESET')
    expect(dialFailure(broken, { ...call, hasWrongSecret: true }).code).toBe('ERR_WRONG_SECRET')
    expect(dialFailure(refused, { ...call, hasWrongSecret: true }).code).toBe('ERR_PEER_UNREACHABLE')
  })

  it('reports a cut link as a timeout, though a loopback address has led to this peer', () => {
    const self = new Error('Payload identity key SELF does not match expected remote identity key X')
    const many = new AggregateError([new Error('The operation was aborted'), new Error('Can not dial self'), self])
    expect(dialFailure(many, { ...call, self: 'SELF' }).message).toMatch(/\): connection timed out$/)
    expect(dialFailure(self, { ...call, self: 'SELF' }).message).toContain('the address belongs to a different peer')
  })

  it('keeps the message of unknown causes', () => {
    expect(dialFailure(new Error('the sky fell'), call).message).toContain('the sky fell')
  })
})
