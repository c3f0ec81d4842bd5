import type { Command } from '../context.ts'
import { add } from './add.ts'
import { blockPut, blockRm, blockStat, storedBlockGet } from './block.ts'
import {
  clusterAcceptedLosses,
  clusterCompare,
  clusterIpnsGet,
  clusterIpnsPut,
  clusterMembers,
  clusterMissing,
  clusterNetwork,
  clusterReceive,
  clusterSend
} from './cluster.ts'
import { dagExport, dagGet, dagImport, dagPut, dagResolve, dagStat } from './dag.ts'
import { cat, filesStat, get, ls } from './files.ts'
import {
  bitswapStat,
  config,
  configShow,
  id,
  swarmAddrs,
  swarmAddrsLocal,
  swarmConnect,
  swarmDisconnect,
  swarmPeers,
  version
} from './node.ts'
import { pinAdd, pinLs, pinRm, pinUpdate, pinVerify } from './pin.ts'
import { refs, refsLocal } from './refs.ts'
import { repoGc, repoStat, repoVersion } from './repo.ts'
import { repoVerify } from './repo-verify.ts'
import { nameResolve, resolve, withNames } from './resolve.ts'

/** Every command of the RPC, by its path below `/api/v0/`. */
export const COMMANDS: Readonly<Record<string, Command>> = {
  add,
  'bitswap/stat': bitswapStat,
  'block/get': withNames(withDenied(storedBlockGet)),
  'block/put': blockPut,
  'block/rm': withNames(blockRm),
  'block/stat': withNames(withDenied(blockStat)),
  cat: withNames(cat),
  'cluster/accepted-losses': clusterAcceptedLosses,
  'cluster/compare': clusterCompare,
  'cluster/ipns-get': clusterIpnsGet,
  'cluster/ipns-put': clusterIpnsPut,
  'cluster/members': clusterMembers,
  'cluster/missing': clusterMissing,
  'cluster/network': clusterNetwork,
  'cluster/receive': clusterReceive,
  'cluster/send': clusterSend,
  config,
  'config/show': configShow,
  'dag/export': withNames(dagExport),
  'dag/get': withNames(withDenied(dagGet)),
  'dag/import': dagImport,
  'dag/put': dagPut,
  'dag/resolve': withNames(withDenied(dagResolve)),
  'dag/stat': withNames(withDenied(dagStat)),
  'files/stat': withDenied(filesStat),
  get: withNames(get),
  id,
  ls: withNames(ls),
  'name/resolve': nameResolve,
  'pin/add': withNames(pinAdd),
  'pin/ls': withNames(pinLs),
  'pin/rm': withNames(pinRm),
  'pin/update': withNames(pinUpdate),
  'pin/verify': pinVerify,
  refs: withNames(withDenied(refs)),
  'refs/local': refsLocal,
  'repo/gc': repoGc,
  'repo/ls': refsLocal,
  'repo/stat': repoStat,
  'repo/verify': repoVerify,
  'repo/version': repoVersion,
  resolve: withDenied(resolve),
  'stats/bitswap': bitswapStat,
  'stats/repo': repoStat,
  'swarm/addrs': swarmAddrs,
  'swarm/addrs/local': swarmAddrsLocal,
  'swarm/connect': swarmConnect,
  'swarm/disconnect': swarmDisconnect,
  'swarm/peers': swarmPeers,
  version
}

/**
 * Lets a command ignore the denylist. The peer and its operator need such commands to repair, measure and find denied
 * content.
 */
function withDenied(command: Command): Command {
  return { ...command, run: (context) => command.run({ ...context, blocksOf: () => context.node.blocks }) }
}
