import { encodedSize } from '../../blocks/delta.ts'
import type { Element } from '../../blocks/delta.ts'
import { MAX_LOADED_DELTA_SIZE } from '../../defaults.ts'

/** Groups entries, each group for one delta. */
export async function* deltaGroups(batches: AsyncIterable<readonly Element[]>): AsyncGenerator<readonly Element[]> {
  let group: Element[] = []
  let size = 0
  for await (const batch of batches) {
    for (const entry of batch) {
      const added = encodedSize(entry)
      if (size + added > MAX_LOADED_DELTA_SIZE && group.length > 0) {
        yield group
        group = []
        size = 0
      }
      group.push(entry)
      size += added
    }
  }
  if (group.length > 0) yield group
}
