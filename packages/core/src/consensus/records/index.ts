/**
 * @packageDocumentation
 *
 * Replicated records: data that trusted peers share beside the pinset, such as users, tokens and pin requests. The
 * records form a CRDT with either consensus, and never reach followers or Go peers
 * (docs/dev/decisions/0055-users-and-records.md).
 */
export { findWebhookError } from './check-webhook.ts'
export * from './kinds.ts'
export { LOSS_ADVICE, MARK_SIZE } from './loss-watch.ts'
export {
  RECORD_BATCH_SIZE,
  Records,
  RECORDS_DIRECTORY,
  RECORDS_NAMESPACE,
  RECORDS_PROTOCOL,
  recordsTopic
} from './records.ts'
export type { RecordsComponents } from './records.ts'
export type { DueEntry, RecordIndex } from './record-index.ts'
