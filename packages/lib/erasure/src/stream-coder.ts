import type { Multiplier } from './codec/interface.ts'

/** Consecutive bytes of an output. */
export interface CodedPiece {
  readonly output: number
  /** Index of the piece in its output. */
  readonly index: number
  readonly data: Uint8Array
}

interface PartialPiece extends CodedPiece {
  filled: number
}

/**
 * Multiplies streams that arrive in pieces of any size, and splits the products into pieces of given sizes. Buffers the
 * input that other streams lag behind, and the current piece of each output.
 */
export class StreamCoder {
  readonly #multiply: Multiplier
  readonly #inputs: Uint8Array[][]
  readonly #outputs: PartialPiece[]
  readonly #sizeOf: (output: number, index: number) => number

  /** @param sizeOf - returns the size of a piece of an output; 0 after the last one */
  constructor(
    multiply: Multiplier,
    { inputs, outputs }: { inputs: number; outputs: number },
    sizeOf: (output: number, index: number) => number
  ) {
    this.#multiply = multiply
    this.#sizeOf = sizeOf
    this.#inputs = Array.from({ length: inputs }, () => [])
    this.#outputs = Array.from({ length: outputs }, (_, output) => this.#begin(output, 0))
  }

  /** Appends bytes to an input, which must not change afterwards. @returns the pieces that are complete now */
  push(input: number, bytes: Uint8Array): CodedPiece[] {
    if (bytes.length > 0) this.#inputs[input]?.push(bytes)
    const complete: CodedPiece[] = []
    for (let length = this.#ready(); length > 0; length = this.#ready()) {
      this.#multiply(
        this.#inputs.map((waiting) => take(waiting, length)),
        this.#outputs.map(({ data, filled }) => data.subarray(filled, filled + length))
      )
      for (const piece of this.#outputs) {
        piece.filled += length
        if (piece.filled < piece.data.length) continue
        complete.push(piece)
        this.#outputs[piece.output] = this.#begin(piece.output, piece.index + 1)
      }
    }
    return complete
  }

  /** Returns the incomplete pieces. */
  rest(): CodedPiece[] {
    const partial = this.#outputs.filter(({ filled }) => filled > 0)
    return partial.map((piece) => ({ ...piece, data: piece.data.subarray(0, piece.filled) }))
  }

  /** Number of bytes that can be multiplied at once. */
  #ready(): number {
    let length = Infinity
    for (const [first] of this.#inputs) length = Math.min(length, first?.length ?? 0)
    for (const { data, filled } of this.#outputs) length = Math.min(length, data.length - filled)
    return length
  }

  #begin(output: number, index: number): PartialPiece {
    return { output, index, data: new Uint8Array(this.#sizeOf(output, index)), filled: 0 }
  }
}

/** Removes bytes from the first piece of a stream. */
function take(waiting: Uint8Array[], length: number): Uint8Array {
  const [first = new Uint8Array()] = waiting
  if (first.length === length) waiting.shift()
  else waiting[0] = first.subarray(length)
  return first.subarray(0, length)
}
