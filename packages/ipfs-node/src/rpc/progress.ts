import type { RpcContext } from './context.ts'

/** Milliseconds between two progress reports, as in Kubo. */
export const PROGRESS_MS = 500

/** Sends the state of a long walk whenever it has changed, which keeps the client from timing out. */
export function reportProgress(reply: Pick<RpcContext['reply'], 'emit'>, state: Record<string, number>): Disposable {
  let reported = JSON.stringify(state)
  const timer = setInterval(() => {
    if (JSON.stringify(state) !== reported) reply.emit({ ...state }).catch(() => {})
    reported = JSON.stringify(state)
  }, PROGRESS_MS)
  return { [Symbol.dispose]: () => clearInterval(timer) }
}

/** Sends empty objects, which keep the client from timing out while the node waits for another party. */
export function sendHeartbeats(reply: Pick<RpcContext['reply'], 'emit'>): Disposable {
  const timer = setInterval(() => void reply.emit({}).catch(() => {}), PROGRESS_MS)
  return { [Symbol.dispose]: () => clearInterval(timer) }
}
