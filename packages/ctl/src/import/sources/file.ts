import { parseJSON, Pin } from '@ipfs-cluster/api'
import { messageOf } from '../../arguments/parse.ts'
import { readLines } from '../../pin/lines.ts'
import { entriesOfPin, entryOf } from './entries.ts'
import type { Listing, SourcePin } from './interface.ts'

/** `CID [MODE] [NAME]`, as `ipfs pin ls --names` prints it. */
const TEXT_LINE = /^(\S+)(?:\s+(recursive|direct|indirect)(?!\S))?\s*(.*)$/s

/** Lists a file with one pin per line, as text or in the format of `ipfs-cluster-service state export`. */
export async function* listFile(input: AsyncIterable<Uint8Array | string>): Listing {
  for await (const { number, text } of readLines(input)) {
    for (const entry of entriesOfLine(text))
      yield entry instanceof Error ? new Error(`line ${number}: ${entry.message}`) : entry
  }
}

function entriesOfLine(text: string): (SourcePin | Error)[] {
  if (!text.startsWith('{')) {
    const [, cid, mode, name] = TEXT_LINE.exec(text) ?? []
    return mode === 'indirect' ? [] : [entryOf(cid, name, mode === 'direct' ? { mode } : {})]
  }
  try {
    return [...entriesOfPin(Pin.fromJSON(parseJSON(text)))]
  } catch (error) {
    return [new Error(messageOf(error))]
  }
}
