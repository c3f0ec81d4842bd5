import type { HealthCheck } from '../peers/health-check.ts'
import { field, list, optional, struct, text } from './codec.ts'
import type { JsonCodec } from './codec.ts'
import { document } from './document.ts'
import { peerId } from './kinds/address.ts'
import { time } from './kinds/time.ts'

const healthCheckCodec: JsonCodec<HealthCheck> = struct<HealthCheck>({
  name: field('name', text),
  state: field('state', text),
  text: field('text', text),
  advice: optional('advice', text),
  since: optional('since', time),
  peers: optional('peers', list(peerId))
})

export const { toJSON: healthCheckToJSON, fromJSON: healthCheckFromJSON } = document(healthCheckCodec)
