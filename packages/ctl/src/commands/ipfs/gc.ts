import { escapeControls, GlobalRepoGc, joinRepoGc, plainReason } from '@ipfs-cluster/api'
import type { RepoGc } from '@ipfs-cluster/api'
import { CtlCommand } from '../../command.ts'
import { localFlag } from '../../arguments/flags.ts'
import { repoGcPrinter } from '../../output/health/peer-reports.ts'
import { countOf, sizeOf } from '../../output/text/humanize.ts'

export class IpfsGcCommand extends CtlCommand {
  static override summary = 'Run garbage collection on the IPFS nodes'
  static override description = `
Deletes unpinned blocks from the IPFS node of every peer and lists the
deleted blocks. With --local, the command affects only the contacted peer.

A peer refuses while its node has content that is waiting to be pinned, or
unpinned blocks of a pin that has no replica. A Go peer is skipped while it
has a pin that is queued, failed or missing. The command warns of these peers,
but exits with status 0, as in the Go release.

Content in the trash stays pinned. To delete it too, first run "trash empty".
`
  static override flags = { local: localFlag }

  async run(): Promise<number> {
    const { flags } = this.input(IpfsGcCommand)
    return this.ask(async (client, output) => {
      // JSON is one document, as in the Go release. The other formats are streamed, so they do not keep the keys in
      // memory.
      const isJson = output.encoding === 'json'
      const parts: RepoGc[] = []
      /** Errors by peer. Kubo reports an aborted collection as an error among the keys. */
      const keyErrors = new Map<string, string>()
      for await (const part of client.repoGc(flags)) {
        if (!isJson) output.print(repoGcPrinter, { ...part, isContinued: part.peer === parts.at(-1)?.peer })
        for (const { error } of part.keys) if (error !== '') keyErrors.set(part.peer, error)
        parts.push(isJson ? part : { ...part, keys: [] })
      }
      const result = joinRepoGc(parts)
      if (isJson) output.print({ text: () => '', json: GlobalRepoGc.toJSON }, result)
      output.end()
      const { stderr } = this.context
      for (const { peer, peername, error, trash } of Object.values(result.peerMap)) {
        const name = escapeControls(peername || peer)
        const reason = error || keyErrors.get(peer)
        if (reason !== undefined)
          stderr.write(`warning: ${name} has not collected its garbage: ${escapeControls(plainReason(reason))}\n`)
        if (trash === undefined) continue
        stderr.write(
          `${name}: the trash still holds ${countOf(trash.pins)} (${sizeOf(trash.bytes)}). ` +
            'To free the space, run "ipfs-cluster-ctl trash empty --force", which cannot be undone.\n'
        )
      }
    })
  }
}
