import { wasmFunction } from './wasm.ts'
import type { WasmFunction } from './wasm.ts'
import { MAX_SHARDS } from '../defaults.ts'
import { multiply } from './field.ts'
import { multiplyCode, TABLE_BYTES, TILE_BYTES, VARIABLES } from './wasm-multiply.ts'
import type { Kernel, Multiplier } from './interface.ts'

/** Memory layout: tiles of the inputs at 0, then tiles of two outputs, then the lookup tables of the inputs. */
const OUTPUTS = MAX_SHARDS * TILE_BYTES
const TABLES = OUTPUTS + 2 * TILE_BYTES
const MEMORY_BYTES = TABLES + MAX_SHARDS * TABLE_BYTES

/** Kernel in WebAssembly with SIMD. @returns undefined if the engine does not support WebAssembly SIMD */
export function wasmKernel(): Kernel | undefined {
  const wasm = wasmFunction({ memoryBytes: MEMORY_BYTES, ...VARIABLES, body: multiplyCode() })
  return wasm && ((matrix) => multiplierOf(wasm, matrix))
}

/** Creates the multiplier of a matrix. Multipliers share the memory, since they leave nothing in it between calls. */
function multiplierOf({ memory: bytes, run }: WasmFunction, matrix: readonly Uint8Array[]): Multiplier {
  const pairs = matrix.flatMap((row, i) => (i % 2 === 0 ? [tablesOf(row, matrix[i + 1])] : []))
  return (inputs, outputs) => {
    const length = outputs[0]?.length ?? 0
    for (let start = 0; start < length; start += TILE_BYTES) {
      const end = Math.min(start + TILE_BYTES, length)
      for (let i = 0; i < inputs.length; i++) bytes.set(inputs[i]?.subarray(start, end) ?? [], i * TILE_BYTES)
      for (const [pair, tables] of pairs.entries()) {
        bytes.set(tables, TABLES)
        run(TABLES, 0, inputs.length, OUTPUTS, end - start)
        outputs[2 * pair]?.set(bytes.subarray(OUTPUTS, OUTPUTS + end - start), start)
        outputs[2 * pair + 1]?.set(bytes.subarray(OUTPUTS + TILE_BYTES, OUTPUTS + TILE_BYTES + end - start), start)
      }
    }
  }
}

/** Lookup tables of each input for two outputs. The coefficients of a missing second output are 0. */
function tablesOf(first: Uint8Array, second: Uint8Array = new Uint8Array(first.length)): Uint8Array {
  const tables = new Uint8Array(first.length * TABLE_BYTES)
  for (let i = 0; i < first.length; i++) {
    for (const [j, coefficient] of [first[i] ?? 0, second[i] ?? 0].entries()) {
      const table = tables.subarray(i * TABLE_BYTES + j * 32)
      for (let nibble = 0; nibble < 16; nibble++) {
        table[nibble] = multiply(coefficient, nibble)
        table[nibble + 16] = multiply(coefficient, nibble << 4)
      }
    }
  }
  return tables
}
