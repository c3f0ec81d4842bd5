import { hasProxy } from './proxy.ts'

/**
 * Makes `fetch`, `WebSocket` and undici's `request` follow the proxy variables in the whole process, which includes the
 * requests of libraries. Loads nothing if no proxy is set.
 */
export async function useProxyEnvironment(): Promise<void> {
  if (!hasProxy(process.env)) return
  const { setGlobalProxy } = await import('./proxy-dispatcher.ts')
  setGlobalProxy()
}
