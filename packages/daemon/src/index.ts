/**
 * @packageDocumentation
 *
 * Code shared by the programs that run a peer: log, shutdown signals, embedded IPFS node, datastore migration, error
 * messages, and the running peer itself. The entries `log-levels`, `cluster-record` and `failure`
 * load nothing else, for short commands.
 *
 * @example
 * using stop = new StopSignals(process.stderr)
 * const logger = openLog(readLogLevels({ debug: false, loglevel: 'info' }).levels, io)
 * const loaded = await loadPeerConfig(directory, process.env, stop)
 * process.exitCode = await runDaemon({ ...loaded, logger, stop, io })
 */
export { checkRepo } from '@ipfs-cluster/ipfs-node/refusal'
export {
  CLUSTER_RECORD,
  readRecord,
  recordOf,
  saveRecord,
  warnIfReplaced,
  whyReplaced
} from './datastore/cluster-record.ts'
export { findDatastore, GO_ENGINES } from './datastore/find.ts'
export { checkCurrent, findReopened } from './datastore/former-engine.ts'
export { prepareDatastore } from './datastore/prepare.ts'
export { REPAIR_IS_OFF, TRASH_IS_OFF } from './safeguards.ts'
export { lockRaftDirectory } from './datastore/raft-lock.ts'
export { chooseConsensus, hasOtherWriters, StoreGuard } from './datastore/store-guard.ts'
export { adviceFor, during, failure, stepToName } from './failure.ts'
export { describeProfile, IpfsNodeProcess, ipfsNodeProcess } from './ipfs-node.ts'
export { findInvitation, openInvitation } from './invitation.ts'
export { loadPeer, runDaemon } from './load.ts'
export { readLogLevels } from './log/levels.ts'
export { LineLog } from './log/line-log.ts'
export { openLog } from './log/open.ts'
export { describeHolder, portHolder } from './port-holder.ts'
export { checkSandbox, ownControlGroup } from './sandbox.ts'
export { StopSignals } from './stop-signals.ts'
export type { IpfsNodeProcessComponents, IpfsNodeProcessInit } from './ipfs-node.ts'
export type { FoundDatastore, GoDatastore } from './datastore/find.ts'
export type { StoreLosses } from './datastore/store-guard.ts'
export type { PreparedDatastore } from './datastore/prepare.ts'
export type { DaemonInit } from './prepare.ts'
export type { Level, LogLevels, LogLevelsRead } from './log/levels.ts'
