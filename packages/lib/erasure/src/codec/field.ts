/** The field polynomial x⁸ + x⁴ + x³ + x² + 1, common to Reed-Solomon codes for storage. */
const POLYNOMIAL = 0x11d

/** Powers of 2. Each is listed twice, so that the sum of two logarithms is a valid index. */
const EXP = new Uint8Array(510)
const LOG = new Uint8Array(256)

for (let i = 0, power = 1; i < 255; i++) {
  EXP[i] = power
  EXP[i + 255] = power
  LOG[power] = i
  power = power < 128 ? power << 1 : (power << 1) ^ POLYNOMIAL
}

/** Product in GF(2⁸). Sum and difference are `a ^ b`. */
export function multiply(a: number, b: number): number {
  return a === 0 || b === 0 ? 0 : (EXP[(LOG[a] ?? 0) + (LOG[b] ?? 0)] ?? 0)
}

/** Quotient in GF(2⁸). `b` must not be 0. */
export function divide(a: number, b: number): number {
  return a === 0 ? 0 : (EXP[(LOG[a] ?? 0) + 255 - (LOG[b] ?? 0)] ?? 0)
}
