import { describe, expect, it } from '@jest/globals'
import { changesOf, clashOf } from '../src/logic/pin-form.ts'

const BEFORE = { name: 'a', min: '1', max: '2', expiry: '', metadata: 'app=films\nyear=2026' }

describe('the form of a pin', () => {
  it('sends only what was edited', () => {
    expect(changesOf(BEFORE, BEFORE)).toEqual({})
    expect(changesOf(BEFORE, { ...BEFORE, name: 'b', max: '3' })).toEqual({ name: 'b', replicationFactorMax: 3 })
  })

  it('sends only entries of the metadata that were edited or removed', () => {
    const metadata = 'app=films\nowner=ann=bob\n'
    expect(changesOf(BEFORE, { ...BEFORE, metadata })).toEqual({ metadata: { year: null, owner: 'ann=bob' } })
  })

  it('notices that another user has edited the same field', () => {
    const edited = { ...BEFORE, name: 'mine' }
    expect(clashOf(BEFORE, edited, { ...BEFORE, name: 'theirs' })).toBe('name')
    expect(clashOf(BEFORE, edited, { ...BEFORE, name: 'mine' })).toBeUndefined()
    expect(clashOf(BEFORE, edited, { ...BEFORE, max: '3' })).toBeUndefined()
  })
})
