import { describe, expect, it } from '@jest/globals'
import { breakingChanges, declaredFields, FREEZE_TYPES, frozenLines, linesOf, storedTypes } from './stored-types.ts'
import type { StoredType } from './stored-types.ts'

it('no stored type has changed without a new format number', () => {
  expect(breakingChanges(storedTypes(), frozenLines())).toEqual([])
})

it(`each stored field is frozen. To add new ones, run: ${FREEZE_TYPES}`, () => {
  expect([...new Set(linesOf(storedTypes())).difference(new Set(frozenLines()))]).toEqual([])
})

describe('the check of stored types', () => {
  const FIELDS = [' object', '/counter number', '/counter required', '/shared boolean']
  const file = (format: number, fields: string[]): StoredType[] => [{ name: 'file', format, fields }]
  const frozen = linesOf(file(2, FIELDS))

  it('accepts an optional field, also one with required fields of its own', () => {
    expect(breakingChanges(file(2, [...FIELDS, '/new object', '/new/id required']), frozen)).toEqual([])
  })

  it.each([
    ['a new required field', [...FIELDS, '/typed array', '/typed required'], '/typed required" is new'],
    ['a field that becomes required', [...FIELDS, '/shared required'], '/shared required" is new'],
    ['a removed field', FIELDS.slice(0, -1), '/shared boolean" is no longer true'],
    ['another type', FIELDS.with(1, '/counter string'), '/counter number" is no longer true']
  ])('refuses %s, unless the number is higher', (_, fields, problem) => {
    expect(breakingChanges(file(2, fields), frozen)).toEqual([expect.stringContaining(problem)])
    expect(breakingChanges(file(3, fields), frozen)).toEqual([])
  })

  it('refuses a lower number, and the removal of a type', () => {
    expect(breakingChanges(file(1, FIELDS), frozen)).toHaveLength(FIELDS.length)
    expect(breakingChanges([], frozen)).toHaveLength(FIELDS.length)
  })

  it('reads the fields of an interface', () => {
    const fields = declaredFields('packages/lib/raft/src/storage/log-records.ts', 'LogHeader')
    expect(fields).toEqual(expect.arrayContaining(['/base number', '/base required', '/runId string']))
    expect(fields).not.toContain('/runId required')
  })
})
