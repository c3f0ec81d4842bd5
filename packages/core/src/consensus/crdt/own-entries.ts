import { OWN_PREFIX } from '@ipfs-cluster/datastore'
import type { Datastore, DatastoreReader, Write } from '@ipfs-cluster/datastore'
import type { CrdtKeys } from '@ipfs-cluster/merkle-crdt'

/**
 * Copies entries under `/ts` that cannot be derived from delta blocks: the journal, and entries of other components.
 * Existing entries of the target are deleted first. An interrupted import or cleanup is not resumed: its marker may be
 * a deleted one that the damage brought back.
 *
 * @param from - a salvaged store: its entries are intact, but may be outdated or incomplete
 * @param journal - prefix of the journal
 */
export async function copyOwnEntries(
  from: Pick<DatastoreReader, 'entries'>,
  to: Datastore,
  keys: CrdtKeys,
  journal: string
): Promise<void> {
  const excluded = [keys.staged, keys.replacing, keys.cleaning]
  const isWanted = (key: string): boolean => !excluded.some((prefix) => key.startsWith(prefix))
  const prefix = `${OWN_PREFIX}/`
  // The ranges skip the derived index. `0` is the character after the slash.
  for (const range of [{ prefix, lt: `${keys.own}/` }, { prefix: journal }, { prefix, gte: `${keys.own}0` }]) {
    for await (const found of to.keys(range)) {
      await to.batch(found.filter(isWanted).map((key): Write => ({ type: 'del', key })))
    }
    for await (const entries of from.entries(range)) {
      await to.batch(entries.filter(({ key }) => isWanted(key)).map((entry): Write => ({ type: 'put', ...entry })))
    }
  }
}
