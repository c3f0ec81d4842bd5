import { describe, expect, it } from '@jest/globals'
import * as api from '../../src/index.ts'
import { integer, list, nullable, text, word } from '../../src/json/codec.ts'
import { field, optional, readOnly, struct } from '../../src/json/struct.ts'

const Leaf = struct('Leaf', { color: field('color', word('red', 'green')) })
const Tree = struct('Tree', {
  leaves: field('leaves', nullable(list(Leaf))),
  ringCount: optional('ring_count', integer),
  owner: readOnly('owner', text)
})

describe('struct', () => {
  it('derives the schema of the members that it writes', () => {
    expect(Tree.schema((name, schema) => (name === 'Tree' ? schema : { $ref: name }))).toEqual({
      type: 'object',
      properties: {
        leaves: { anyOf: [{ type: 'array', items: { $ref: 'Leaf' } }, { type: 'null' }] },
        ring_count: { type: 'integer' }
      },
      required: ['leaves'],
      additionalProperties: false
    })
  })

  it('reads a read-only member but does not write it', () => {
    const tree = Tree.fromJSON({ owner: 'alice' })
    expect(tree.owner).toBe('alice')
    expect(Tree.toText(tree)).toBe('{"leaves":null}')
    expect(Tree.toJSON(tree)).toEqual({ leaves: null })
  })

  it('accepts unknown enum values from newer peers', () => {
    expect(Leaf.fromJSON({ color: 'gold' })).toEqual({ color: 'gold' })
  })

  it('has a unique schema name for each exported type', () => {
    const names = Object.values<unknown>(api).flatMap((value) =>
      value instanceof Object && 'schemaName' in value ? [value.schemaName] : []
    )
    expect(names).toContain('Pin')
    expect(names).toEqual([...new Set(names)])
  })
})
