import { list } from '../schema/kinds.ts'
import { option } from '../schema/option.ts'

/** The option `allowed_hosts` of an HTTP listener. */
export const allowedHosts = option(list, {
  default: [],
  absent: 'zero',
  written: 'filled',
  doc:
    'Host names that browsers may use to reach this server when authentication is disabled. `localhost` and IP ' +
    'addresses are always allowed. The check protects against DNS rebinding. Use `*` to allow all names.'
})
