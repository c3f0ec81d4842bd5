/**
 * Multiplies a matrix over GF(2⁸) with vectors of bytes: `outputs[i] = Σ matrix[i][j] × inputs[j]` for each byte. All
 * inputs and outputs have the same length.
 */
export type Multiplier = (inputs: readonly Uint8Array[], outputs: readonly Uint8Array[]) => void

/** Creates the multiplier of a matrix, which is given by its rows. */
export type Kernel = (matrix: readonly Uint8Array[]) => Multiplier
