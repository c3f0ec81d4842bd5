export { compareText } from './compare.ts'
export { addedOutputFromJSON, addedOutputToJSON, encodeAddedOutputLine } from './add.ts'
export { contentEntryFromJSON, contentEntryToJSON, encodeContentEntryLine } from './content.ts'
export {
  codedItemFromJSON,
  codedItemToJSON,
  codedStatusFromJSON,
  codedStatusToJSON,
  encodeCodedItemLine,
  encodeShardCheckLine,
  encodeShardRepairLine,
  shardCheckFromJSON,
  shardCheckToJSON,
  shardRepairFromJSON,
  shardRepairToJSON
} from './erasure.ts'
export { errorBodyFromJSON, errorBodyToJSON, versionFromJSON, versionToJSON } from './error.ts'
export {
  bandwidthByProtocolFromJSON,
  bandwidthByProtocolToJSON,
  connectGraphFromJSON,
  connectGraphToJSON,
  globalRepoGcFromJSON,
  globalRepoGcToJSON,
  ipfsRepoStatFromJSON,
  ipfsRepoStatToJSON,
  repoGcFromJSON,
  repoGcToJSON
} from './health.ts'
export { healthCheckFromJSON, healthCheckToJSON } from './health-check.ts'
export { encodeIdLine, idFromJSON, idToJSON, ipfsIdFromJSON, ipfsIdToJSON } from './id.ts'
export { encodeLogLine, logLineFromJSON, logLineToJSON } from './log-line.ts'
export { alertFromJSON, alertToJSON, metricFromJSON, metricToJSON } from './metric.ts'
export {
  batchResultFromJSON,
  batchResultToJSON,
  drainProgressFromJSON,
  drainProgressToJSON,
  releasedFromJSON,
  releasedToJSON,
  replacementFromJSON,
  replacementToJSON,
  retainedPinFromJSON,
  retainedPinToJSON,
  encodeBatchResultLine,
  explainedPinInfoFromJSON,
  explainedPinInfoToJSON,
  knownPeerFromJSON,
  knownPeerToJSON,
  peerMarkFromJSON,
  peerMarkToJSON,
  rebalancePlanFromJSON,
  rebalancePlanToJSON,
  rebalanceProgressFromJSON,
  rebalanceProgressToJSON,
  repairProgressFromJSON,
  repairProgressToJSON,
  settingFromJSON,
  settingToJSON,
  syncProgressFromJSON,
  syncProgressToJSON
} from './operator.ts'
export { overviewFromJSON, overviewToJSON } from './overview.ts'
export { pinChangesFromJSON, pinChangesToJSON } from './pin-changes.ts'
export { pinCountsFromJSON, pinCountsToJSON } from './pin-counts.ts'
export { encodePinLine, pinFromJSON, pinOptionsFromJSON, pinOptionsToJSON, pinToJSON } from './pin.ts'
export {
  encodeGlobalPinInfoLine,
  encodePinInfoLine,
  globalPinInfoFromJSON,
  globalPinInfoToJSON,
  pinInfoFromJSON,
  pinInfoShortFromJSON,
  pinInfoShortToJSON,
  pinInfoToJSON
} from './pin-info.ts'
export { safetyFromJSON, safetyToJSON } from './safety.ts'
export type { ErrorBody, Version } from './error.ts'
export { parsePinMode, parsePinType } from './kinds/word.ts'
export { parseJSON } from './parse.ts'
export { newJsonMap, quote, stringify } from './value.ts'
export type { JsonObject, JsonValue } from './value.ts'
