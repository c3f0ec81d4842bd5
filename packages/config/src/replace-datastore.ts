import { stringify } from '@ipfs-cluster/api'
import { defaultsOf, keyIn } from './schema/read.ts'
import { leveldbSection } from './sections/datastores/leveldb.ts'
import { parseDocument } from './service-config.ts'
import { writeSection } from './schema/write.ts'

/**
 * Replaces the datastore section of a service.json with LevelDB. Returns the new text.
 *
 * @param directory - directory of the datastore, relative to the peer directory
 * @throws ConfigError if the text is not a JSON object
 */
export function withLeveldb(text: string, directory: string): string {
  const document = parseDocument(text)
  const leveldb = writeSection(leveldbSection, { ...defaultsOf(leveldbSection), folder: directory })
  return stringify({ ...document, [keyIn(document, 'datastore') ?? 'datastore']: { leveldb } }, 2)
}
