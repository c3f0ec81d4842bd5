import { multiply } from './field.ts'
import type { Multiplier } from './interface.ts'

/** Kernel in JavaScript, for engines without WebAssembly SIMD. */
export function jsKernel(matrix: readonly Uint8Array[]): Multiplier {
  const products = matrix.map((row) => Array.from(row, productsOf))
  return (inputs, outputs) => {
    for (const [i, output] of outputs.entries()) {
      output.fill(0)
      for (const [j, input] of inputs.entries()) addProducts(output, input, products[i]?.[j] ?? ZEROS)
    }
  }
}

const ZEROS = new Uint8Array(256)

function productsOf(coefficient: number): Uint8Array {
  return Uint8Array.from({ length: 256 }, (_, byte) => multiply(coefficient, byte))
}

function addProducts(output: Uint8Array, input: Uint8Array, products: Uint8Array): void {
  for (let i = 0; i < output.length; i++) output[i] = (output[i] ?? 0) ^ (products[input[i] ?? 0] ?? 0)
}
