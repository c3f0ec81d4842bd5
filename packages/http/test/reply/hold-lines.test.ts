import { expect, it } from '@jest/globals'
import { holdBehindProxy } from '../../src/reply/hold-lines.ts'

/** Responds with three lines to a request whose body ends after the second. Records when each line is sent. */
async function respond(fields: object, max?: number): Promise<string[]> {
  const request = { complete: false, headers: {}, httpVersionMinor: 1, ...fields }
  async function* lines(): AsyncGenerator<string> {
    yield* ['a', 'b']
    request.complete = true
    yield 'c'
  }
  return Array.fromAsync(
    holdBehindProxy(request, lines(), max === undefined ? {} : { max }),
    (line) => `${line} ${request.complete ? 'after' : 'during'}`
  )
}

it('streams results to a direct client during the upload', async () => {
  expect(await respond({})).toEqual(['a during', 'b during', 'c after'])
})

it.each([{ httpVersionMinor: 0 }, { headers: { 'x-forwarded-for': '::1' } }, { headers: { forwarded: 'for=a' } }])(
  'holds results until the upload has ended for %j',
  async (fields) => {
    expect(await respond(fields)).toEqual(['a after', 'b after', 'c after'])
  }
)

it('limits the held results', async () => {
  await expect(respond({ httpVersionMinor: 0 }, 1)).rejects.toThrow('too many entries')
})
