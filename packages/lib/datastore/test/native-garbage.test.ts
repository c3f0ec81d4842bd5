import { describe, expect, it } from '@jest/globals'
import { MAX_NATIVE_GARBAGE } from '../src/defaults.ts'
import { NativeGarbage } from '../src/native-garbage.ts'

describe('native memory that V8 does not track', () => {
  it('is collected beyond a limit, and counted from zero again', () => {
    let collections = 0
    const garbage = new NativeGarbage(MAX_NATIVE_GARBAGE, { collect: () => collections++, count: () => 0 })
    garbage.add(MAX_NATIVE_GARBAGE - 1)
    expect(collections).toBe(0)
    garbage.add(1)
    expect(collections).toBe(1)
    garbage.add(MAX_NATIVE_GARBAGE - 1)
    expect(collections).toBe(1)
    garbage.add(MAX_NATIVE_GARBAGE)
    expect(collections).toBe(2)
  })

  it('is counted from zero after a collection that V8 made by itself', () => {
    let requested = 0
    let count = 0
    const garbage = new NativeGarbage(10, { collect: () => requested++, count: () => count })
    garbage.add(9)
    count++
    garbage.add(9)
    expect(requested).toBe(0)
    garbage.add(1)
    expect(requested).toBe(1)
  })
})
