import { cidToText, escapeControls } from '@ipfs-cluster/api'
import type { CountedPinInfo, Pin } from '@ipfs-cluster/api'
import { LiveLine } from '@ipfs-cluster/cli-kit'
import type { FlagValues, TextSink } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { pinResultFlags } from './arguments/flags.ts'
import type { Output } from './output/output.ts'
import { pinPrinter } from './output/pin.ts'
import { statusPrinter } from './output/status.ts'
import { namesFor } from './peer-names.ts'
import { LateFollowers } from './output/late-followers.ts'
import type { WaitTarget } from './wait/outcome.ts'

export interface PinResultOptions {
  readonly flags: FlagValues<typeof pinResultFlags>
  /** Names of the flags on the command line. */
  readonly given: ReadonlySet<string>
  readonly target: WaitTarget
  /** The minimum number of replicas on the command line. @default the minimum of the pin */
  readonly asked?: number
  /** The sink for warnings, and on a terminal for progress while waiting. */
  readonly stderr: TextSink
}

/**
 * Prints the result of adding or removing a pin: its status on the peers or the pin itself, after a wait with `--wait`.
 */
export async function printPinResult(
  client: ClusterClient,
  output: Output,
  pin: Pin,
  options: PinResultOptions
): Promise<void> {
  const { flags, target, stderr } = options
  if (flags['no-status'] && !flags.wait) {
    output.print(pinPrinter(await namesFor(client, output)), pin)
    return
  }
  const { settledStatus, waitFor } = await import('./wait/pin-wait.ts')
  const checksRoot = target !== 'unpinned' && !flags['no-status']
  const waited = flags.wait
    ? await waitFor(client, pin.cid, {
        target,
        pin,
        limit: limitOf(pin, options),
        timeout: flags['wait-timeout'],
        line: new LiveLine(stderr),
        onRootChecked: checksRoot ? (info) => warnOfMissingRoot(stderr, info) : undefined
      })
    : undefined
  if (flags['no-status']) output.print(pinPrinter(await namesFor(client, output)), pin)
  else {
    const late = new LateFollowers()
    const status = waited ?? (await settledStatus(client, pin.cid, target))
    output.print(statusPrinter(await namesFor(client, output)), late.without(status))
    if (waited === undefined) warnOfMissingRoot(stderr, status)
    if (late.warning !== '') stderr.write(late.warning)
  }
}

/** Warns if the status of a pin shows that no peer can provide its root block. */
export function warnOfMissingRoot(stderr: TextSink, { cid, missingRoot }: CountedPinInfo): void {
  if (missingRoot !== undefined) stderr.write(`warning: ${cidToText(cid)}: ${escapeControls(missingRoot)}\n`)
}

function limitOf(pin: Pin, { flags, given, target, asked = 0 }: PinResultOptions): number {
  if (given.has('wait-limit')) return flags['wait-limit']
  // Another owner of the CID can have raised the minimum of the pin, so the requested minimum takes precedence.
  const minimum = asked > 0 ? asked : pin.replicationFactorMin
  return target === 'unpinned' ? 0 : minimum
}
