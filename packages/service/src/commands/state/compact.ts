import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { bool, ExitError, Prompt } from '@ipfs-cluster/cli-kit'
import type { CompactionResult } from '@ipfs-cluster/core/consensus/crdt'
import { Records, RECORDS_DIRECTORY } from '@ipfs-cluster/core/internal-do-not-import/consensus/records'
import { during } from '@ipfs-cluster/daemon'
import { levelDatastore } from '@ipfs-cluster/datastore'
import { StateCommand } from '../../state/state-command.ts'

const QUESTION = {
  crdt:
    'The change history will be deleted. Go peers cannot sync from this peer afterwards, and the Go release cannot ' +
    'open its datastore. Continue? [y/n]:',
  raft: 'The change history of the records will be deleted. Continue? [y/n]:'
}

export class StateCompact extends StateCommand {
  static override summary = 'compact the change history now'
  static override flags = { force: bool({ char: 'f', summary: 'skip confirmation prompt' }) }
  static override description = `
Summarizes all changes to the pinset and the records in a base, regardless of
their age. The pins and the records stay the same. With Raft, the command
applies only to the records.

If consensus.crdt.history or consensus.raft.records_history is a duration, the
command then deletes the changes. It keeps them if the peer has recorded a Go
peer or an archive that may need them.
`

  async run(): Promise<void> {
    const { flags } = this.input(StateCompact)
    using prompt = new Prompt(this.context)
    await this.whileLocked(async () => {
      const loaded = await this.load()
      const { crdt, raft } = loaded.config.consensus
      const history = crdt?.history ?? raft?.recordsHistory ?? Infinity
      if (history === Infinity) {
        const key = crdt ? 'consensus.crdt.history' : 'consensus.raft.records_history'
        this.info(`no changes are deleted, because ${key} is "all"`)
      } else if (!(await this.isConfirmed(QUESTION[crdt ? 'crdt' : 'raft'], flags.force, prompt))) return
      if (crdt) await this.withCrdt('compacting the pinset', loaded, ({ set }) => this.#compact('pinset', set))
      const location = join(loaded.directory.path, RECORDS_DIRECTORY)
      if (existsSync(location)) await during('compacting the records', () => this.#compactRecords(location, history))
    })
  }

  async #compactRecords(location: string, history: number): Promise<void> {
    const datastore = levelDatastore({ location })
    const records = new Records({ datastore, logger: this.logger, history })
    await datastore.open()
    try {
      await records.start()
      await this.#compact('records', records)
    } finally {
      await records.stop()
      await datastore.close()
    }
  }

  async #compact(name: string, set: { isJoining: boolean; compact(): Promise<CompactionResult> }): Promise<void> {
    if (set.isJoining)
      throw new ExitError('error : the peer was stopped while it was catching up. Start it to let it finish')
    const { folded, deleted, heldFor } = await set.compact()
    const { stdout } = this.context
    stdout.write(`${name}: ${folded} changes added to the base, ${deleted} deleted\n`)
    if (heldFor.length === 0) return
    stdout.write(
      `${name}: old changes are kept for ${heldFor.join(', ')}. The running peer deletes them once an archive has them\n`
    )
  }
}
