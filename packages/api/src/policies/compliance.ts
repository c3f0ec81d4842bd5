import { list, text } from '../json/codec.ts'
import { field, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** The placement policy of a pin. */
export interface PolicyCompliance extends Infer<typeof PolicyCompliance> {}
export const PolicyCompliance = struct('PolicyCompliance', {
  /** Name of the policy. */
  name: field('name', text),
  /** Violations, and reasons why the policy cannot be satisfied or checked. Empty if the pin complies. */
  problems: field('problems', list(text))
})
