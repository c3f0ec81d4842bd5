import { quote } from '@ipfs-cluster/api'
import { SUPERSEDED } from '../operations/aliases/ipns/rules.ts'
import type { ClusterCheck } from './interface.ts'
import { counted } from './names.ts'

export const ipnsCheck: ClusterCheck = {
  name: 'ipns',
  severity: 'warning',
  ok: 'the IPNS records of the aliases are published and renewed',
  isDisabled: ({ aliases }) => aliases.every(({ ipns }) => ipns === undefined),
  find({ aliases }) {
    const [first, ...others] = aliases.flatMap(({ name, ipns }) => (ipns?.error ? { ...ipns, alias: name } : []))
    if (first === undefined) return undefined
    const { alias, error, expires } = first
    const more = others.length > 0 ? ` (and ${counted(others.length, 'other')})` : ''
    const expiry = expires.isZero ? '' : `. Its record is valid until ${expires.truncate().toString()}`
    return {
      state: 'warning',
      text: `the IPNS name of the alias ${quote(alias)}${more} cannot be published`,
      detail: error + expiry,
      advice:
        error === SUPERSEDED
          ? `if another cluster or node publishes the name, run "ipfs-cluster-ctl alias publish ${alias} --cancel". ` +
            'Otherwise, deploy again, or run that command without --cancel'
          : `check that the IPFS nodes reach their network, and run "ipfs-cluster-ctl alias show ${alias}"`
    }
  }
}
