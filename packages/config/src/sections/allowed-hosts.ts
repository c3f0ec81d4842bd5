import { list } from '../schema/kinds.ts'
import { option } from '../schema/option.ts'

/** The option `allowed_hosts` of an HTTP listener. */
export const allowedHosts = option(list, {
  default: [],
  absent: 'zero',
  written: 'filled',
  doc: 'Host names that browsers may use while there is no authentication, besides `localhost` and IP addresses. Protects against DNS rebinding; `*` allows all names.'
})
