import { ByteReader } from '@ipfs-cluster/leveldb-verify/format'
import { decodeKey } from '../change.ts'
import type { Change } from '../change.ts'
import type { DataFile } from '../data-file.ts'
import { decoding } from '../errors.ts'
import { isSet, LOG_DATA, SIZED_REMOVAL } from './kind.ts'
import { readRecords } from './record-log.ts'
import type { RecordLogOptions } from './record-log.ts'

/** Bytes before the changes of a record: 8 sequence number, 4 number of changes. */
const HEADER_SIZE = 12

/** Reads the changes of a write-ahead log, the oldest first (docs/dev/spec/datastores.md#48-write-ahead-logs). */
export function* readWriteAheadLog(file: DataFile, options: RecordLogOptions): Generator<readonly Change[]> {
  for (const record of readRecords(file, options)) {
    yield decoding(file.name, () => [...changesOf(record, file.name)])
  }
}

function* changesOf(record: Buffer, file: string): Generator<Change> {
  const reader = new ByteReader(record, HEADER_SIZE)
  while (!reader.isAtEnd) {
    const kind = reader.byte()
    const key = reader.prefixed() as Buffer
    if (kind === LOG_DATA) continue
    const isPut = isSet(kind, file)
    const value = isPut || kind === SIZED_REMOVAL ? reader.prefixed() : undefined
    yield { key: decodeKey(key, file), ...(isPut && value !== undefined && { value }) }
  }
}
