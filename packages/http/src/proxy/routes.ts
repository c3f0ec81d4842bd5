import type { Route } from '../routing/route.ts'
import type { ProxyContext } from './route.ts'
import { addRoutes } from './routes/add.ts'
import { dagImportRoutes } from './routes/dag-import.ts'
import { pinLsRoutes } from './routes/pin-ls.ts'
import { pinRoutes } from './routes/pins.ts'
import { putRoutes } from './routes/puts.ts'
import { repoRoutes } from './routes/repo.ts'

/** Commands that the cluster serves. The node serves all others. */
export const ipfsProxyRoutes: readonly Route<ProxyContext>[] = [
  ...pinRoutes,
  ...pinLsRoutes,
  ...addRoutes,
  ...repoRoutes,
  ...putRoutes,
  ...dagImportRoutes
]
