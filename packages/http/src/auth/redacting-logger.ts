import { redactTokens } from '@ipfs-cluster/api'
import type { Logger } from '@ipfs-cluster/runtime'

/**
 * Hides secrets in all messages. Errors quote the arguments of a request, and a user can paste a token into any of
 * them.
 */
export function redactingLogger(logger: Logger): Logger {
  const at = (level: keyof Logger) => (message: string) => logger[level](redactTokens(message))
  return { error: at('error'), warn: at('warn'), info: at('info'), debug: at('debug') }
}
