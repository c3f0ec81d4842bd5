/**
 * Assembles a WebAssembly module with one function from its instructions, so that no toolchain or binary file is
 * needed. Each module has its own memory for input and output.
 *
 * @example
 * const body = [i32(0), i32(0), load(0), i32(0), load(16), XOR, store(0)]
 * const wasm = wasmFunction({ memoryBytes: 32, parameters: 0, integers: 0, vectors: 0, body })
 * wasm?.memory.set(bytes)
 * wasm?.run()
 */

/** Instructions and their operands as bytes, nested to any depth. */
export type Code = readonly (number | Code)[]

/** Local variables are numbered: parameters first, then other integers, then vectors. */
export interface WasmFunctionInit {
  memoryBytes: number
  /** Number of parameters (32-bit integers). */
  parameters: number
  /** Number of other 32-bit integer variables. */
  integers: number
  /** Number of 128-bit vector variables. */
  vectors: number
  body: Code
}

export interface WasmFunction {
  readonly memory: Uint8Array
  readonly run: (...parameters: number[]) => void
}

/** The parts of the WebAssembly API used here: the types of Node.js do not include it. */
interface WebAssemblyApi {
  validate(bytes: Uint8Array): boolean
  Module: new (bytes: Uint8Array) => object
  Instance: new (module: object) => { readonly exports: unknown }
}

const PAGE_BYTES = 64 * 1024
export const VECTOR_BYTES = 16

const I32 = 0x7f
const V128 = 0x7b
const NOTHING = 0x40

export const get = (variable: number): Code => [0x20, variable]
export const set = (variable: number): Code => [0x21, variable]
export const i32 = (value: number): Code => [0x41, signed(value)]
export const increase = (variable: number, by: number): Code => [get(variable), i32(by), 0x6a, set(variable)]
/** A SIMD instruction by its opcode. */
export const simd = (operation: number): Code => [0xfd, unsigned(operation)]
/** Loads or stores a vector at the address on the stack plus `offset` bytes. */
export const load = (offset: number): Code => [simd(0x00), 0, unsigned(offset)]
export const store = (offset: number): Code => [simd(0x0b), 0, unsigned(offset)]
export const XOR: Code = simd(0x51)

/** Repeats the body while the counter is greater than 0. The body must decrement the counter. */
export const repeat = (counter: number, body: Code): Code => [
  [0x03, NOTHING, body, get(counter), i32(0)],
  [0x4a, 0x0d, 0, 0x0b]
]

/** @returns undefined if the engine does not support WebAssembly SIMD */
export function wasmFunction(init: WasmFunctionInit): WasmFunction | undefined {
  const { WebAssembly } = globalThis as { WebAssembly?: WebAssemblyApi }
  const bytes = moduleOf(init)
  if (WebAssembly?.validate(bytes) !== true) return undefined
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(bytes))
  const { memory, run } = exports as { memory: { buffer: ArrayBuffer }; run: WasmFunction['run'] }
  return { memory: new Uint8Array(memory.buffer), run }
}

function moduleOf({ memoryBytes, parameters, integers, vectors, body }: WasmFunctionInit): Uint8Array {
  const variables = list([
    [unsigned(integers), I32],
    [unsigned(vectors), V128]
  ])
  const pages = unsigned(Math.ceil(memoryBytes / PAGE_BYTES))
  const exported = [
    [text('memory'), 2, 0],
    [text('run'), 0, 0]
  ]
  const module: Code = [
    [0x00, Array.from(Buffer.from('asm')), 0x01, 0x00, 0x00, 0x00],
    section(1, [[0x60, list(Array.from({ length: parameters }, () => [I32])), 0]]),
    section(3, [[0]]),
    section(5, [[1, pages, pages]]),
    section(7, exported),
    section(10, [sized([variables, body, 0x0b])])
  ]
  return Uint8Array.from(bytesOf(module))
}

function section(id: number, items: readonly Code[]): Code {
  return [id, sized(list(items))]
}

function list(items: readonly Code[]): Code {
  return [unsigned(items.length), items]
}

function text(characters: string): Code {
  return sized(Array.from(Buffer.from(characters)))
}

function sized(code: Code): Code {
  const bytes = bytesOf(code)
  return [unsigned(bytes.length), bytes]
}

function bytesOf(code: Code): number[] {
  return code.flatMap((part) => (typeof part === 'number' ? part : bytesOf(part)))
}

/** Encodes an unsigned LEB128 integer. */
function unsigned(value: number): number[] {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...unsigned(value >>> 7)]
}

/** Encodes a signed LEB128 integer. The second-highest bit of the last byte must be the sign. */
function signed(value: number): number[] {
  const rest = value >> 7
  return rest === ((value & 0x40) === 0 ? 0 : -1) ? [value & 0x7f] : [(value & 0x7f) | 0x80, ...signed(rest)]
}
