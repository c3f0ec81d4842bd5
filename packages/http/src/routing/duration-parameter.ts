import { ClusterError, getText, parseDuration } from '@ipfs-cluster/api'
import { parseArgument } from './parse-argument.ts'
import type { QueryGroup } from './route.ts'

/** A query parameter with a duration of at least a second, in milliseconds; undefined if it is not given. */
export function durationParameter(name: string, doc: string): QueryGroup<number | undefined> {
  return {
    parameters: [{ name, type: 'duration', doc }],
    read: (query) => {
      const text = getText(query, name)
      if (text === '') return undefined
      const milliseconds = parseArgument(`${name} cannot be parsed`, () => parseDuration(text))
      if (milliseconds < 1000) throw new ClusterError('ERR_BAD_REQUEST', `${name} must be at least 1s`)
      return milliseconds
    }
  }
}
