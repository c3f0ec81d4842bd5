/** Message about a failed HTTP request, `Post "URL": reason`. */
const CALL = /^(?:Get|Head|Post|Put|Patch|Delete) "([^"]*)": (.*)$/s
const IPFS_PREFIX = '/api/v0/'
/** Message about an error response of an IPFS node. */
const IPFS_ERROR = /^IPFS (?:error|request failed) .*?\)\.? Code:? \d+(?:\. Message)?: (.*)$/s
const NOT_LISTENING = /connect: (?:connection refused|no such file or directory)$/
/** Message about a pin timeout. The IPFS node works, but finds no provider of the content. */
const NO_PROGRESS = /^no response within (\S+) \(pin_timeout[^)]*\)?(: .*)?/s
/** The error of the operating system, after a description of what was attempted. */
const SYSTEM_REASON = /^(.*): (no space left on device|disk quota exceeded|read-only file system|permission denied)$/s

/**
 * Shortens a message about a failed request to its reason, for people. Any other message stays as it is.
 *
 * @example
 * plainReason('Post "http://127.0.0.1:5001/api/v0/id": dial tcp 127.0.0.1:5001: connect: connection refused')
 * // 'the IPFS node is down (nothing is listening on 127.0.0.1:5001)'
 */
export function plainReason(message: string): string {
  if (message === '') return message
  const [, url, reason = ''] = CALL.exec(message) ?? []
  if (url === undefined) return reasonFirst(IPFS_ERROR.exec(message)?.[1] ?? message)
  const isIpfs = url.includes(IPFS_PREFIX)
  const place = /^dial \S+ (\S+): /.exec(reason)?.[1] ?? /^[^:]*:\/\/([^/]*)/.exec(url)?.[1] ?? url
  if (NOT_LISTENING.test(reason)) {
    return isIpfs ? `the IPFS node is down (nothing is listening on ${place})` : `nothing is listening on ${place}`
  }
  const [, idle, diagnosis = ''] = NO_PROGRESS.exec(reason) ?? []
  if (idle !== undefined) return `no provider sent a block for ${idle} (pin_timeout)${diagnosis}`
  const cause = reason.replace(/^dial \S+ \S+: (?:connect: )?/, '')
  return `${isIpfs ? 'the IPFS node' : 'the peer'} at ${place}: ${cause}`
}

/** Appends a hint to a message, for places that have a single line for both. */
export function withHint(message: string, hint: string | undefined): string {
  return hint === undefined ? message : `${message.trimEnd().replace(/\.$/, '')}. ${hint}`
}

function reasonFirst(message: string): string {
  const [, before, reason] = SYSTEM_REASON.exec(message) ?? []
  return reason === undefined ? message : `${reason} (${before})`
}
