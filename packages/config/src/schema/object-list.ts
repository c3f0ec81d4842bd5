import { quote } from '@ipfs-cluster/api'
import type { JsonObject } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import { parseSecretJSON } from '../redact.ts'
import { isList, isObject } from './go-type.ts'
import type { Kind } from './kinds.ts'
import type { Options, Section, Values } from './option.ts'
import { readSection } from './read.ts'
import { writeSection } from './write.ts'

/** A list of objects. Unknown keys are errors, because a misspelled restriction must not grant more than intended. */
export function objectList<O extends Options>(item: Pick<Section<O>, 'key' | 'options' | 'checks'>): Kind<Values<O>[]> {
  const section: Section<O> = { ...item, env: '', goStruct: item.key, doc: '' }
  const keys = Object.keys(item.options)
  const read = (json: JsonObject, index: number): Values<O> => {
    try {
      const unknown = Object.keys(json).find((key) => !keys.includes(key))
      if (unknown !== undefined) throw new Error(`unknown key ${quote(unknown)}: use ${keys.join(', ')}`)
      return readSection(section, json)
    } catch (cause) {
      throw new Error(`${item.key} ${index + 1}: ${messageOf(cause)}`, { cause })
    }
  }
  return {
    go: {
      name: '[]object',
      zero: [],
      accepts: (json) => isList(json) && json.every(isObject),
      fromEnv: (text) => parseSecretJSON(text || '[]')
    },
    allowed: 'a list of objects',
    read: (json) => (json as JsonObject[]).map(read),
    write: (values) => values.map((value) => writeSection(section, value))
  }
}
