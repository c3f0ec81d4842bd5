import { get, i32, increase, load, repeat, set, simd, store, VECTOR_BYTES, XOR } from './wasm.ts'
import type { Code } from './wasm.ts'

/**
 * The function `run(tables, inputs, count, outputs, length)` in WebAssembly. Computes two outputs, each a linear
 * combination of `count` inputs.
 *
 * The inputs, and the two outputs, are `TILE_BYTES` apart. Each input uses a table of 64 bytes. For each output, the
 * table contains the products of the coefficient with 0x00, 0x01 ... 0x0f, then with 0x00, 0x10 ... 0xf0. A byte is the
 * sum of its nibbles, so two lookups multiply it, for 16 bytes at once (`i8x16.swizzle`).
 */

/** Bytes of each input per call, few enough to stay in the CPU cache. */
export const TILE_BYTES = 16 * 1024

/** Size of the lookup tables of an input. */
export const TABLE_BYTES = 64

/** Bytes of an input that are multiplied each time its tables are loaded. `length` is rounded up to a multiple. */
const STEP_BYTES = 2 * VECTOR_BYTES

/** Indices of the parameters and local variables. */
const TABLES = 0
const INPUTS = 1
const COUNT = 2
const OUTPUTS = 3
const LENGTH = 4
const TABLE = 5
const INPUT = 6
const LEFT = 7
const NIBBLE_MASK = 8
const LOW = 9
const HIGH = 10
/** Lookup tables for low and high nibbles, for each output. */
const PRODUCTS = [11, 12, 13, 14] as const
/** Two vectors of the first output, two of the second. */
const SUMS = [15, 16, 17, 18] as const

export const VARIABLES = { parameters: LENGTH + 1, integers: LEFT + 1 - TABLE, vectors: SUMS[3] + 1 - NIBBLE_MASK }

const splat = (byte: number): Code => [simd(0x0c), Array<number>(VECTOR_BYTES).fill(byte)]
const SWIZZLE = simd(0x0e)
const AND = simd(0x4e)
const SHIFT_RIGHT = simd(0x6d)

const addProducts = (sum: number, lowTable: number, highTable: number): Code => [
  [get(sum), get(lowTable), get(LOW), SWIZZLE, XOR],
  [get(highTable), get(HIGH), SWIZZLE, XOR, set(sum)]
]

/** Multiplies a vector with the coefficients of both outputs, and adds the products to their sums. */
const multiplyVector = (index: number, firstSum: number, secondSum: number): Code => [
  [get(INPUT), load(index * VECTOR_BYTES), set(LOW)],
  [get(LOW), i32(4), SHIFT_RIGHT, set(HIGH)],
  [get(LOW), get(NIBBLE_MASK), AND, set(LOW)],
  addProducts(firstSum, PRODUCTS[0], PRODUCTS[1]),
  addProducts(secondSum, PRODUCTS[2], PRODUCTS[3])
]

const multiplyInput = (): Code => [
  PRODUCTS.map((products, i) => [get(TABLE), load(i * VECTOR_BYTES), set(products)]),
  multiplyVector(0, SUMS[0], SUMS[2]),
  multiplyVector(1, SUMS[1], SUMS[3]),
  [increase(TABLE, TABLE_BYTES), increase(INPUT, TILE_BYTES), increase(LEFT, -1)]
]

const storeSum = (sum: number, offset: number): Code => [get(OUTPUTS), get(sum), store(offset)]

export const multiplyCode = (): Code => [
  [splat(0x0f), set(NIBBLE_MASK)],
  repeat(LENGTH, [
    SUMS.map((sum) => [splat(0), set(sum)]),
    [get(TABLES), set(TABLE), get(INPUTS), set(INPUT), get(COUNT), set(LEFT)],
    repeat(LEFT, multiplyInput()),
    [storeSum(SUMS[0], 0), storeSum(SUMS[1], VECTOR_BYTES)],
    [storeSum(SUMS[2], TILE_BYTES), storeSum(SUMS[3], TILE_BYTES + VECTOR_BYTES)],
    [increase(INPUTS, STEP_BYTES), increase(OUTPUTS, STEP_BYTES), increase(LENGTH, -STEP_BYTES)]
  ])
]
