import { arg, completionScript, ExitError, GoCommand, SHELLS } from '@ipfs-cluster/cli-kit'
import { globals } from '../globals.ts'
import type { Globals } from '../globals.ts'

export class CompletionCommand extends GoCommand<Globals> {
  static override summary = 'Print a shell completion script'
  static override description = `
The script completes commands, options and option values. To complete peer
names, it contacts the cluster. Load the script with the line for your shell:

  source <(ipfs-cluster-ctl completion bash)
  source <(ipfs-cluster-ctl completion zsh)
  ipfs-cluster-ctl completion fish | source
`
  static override usage = '<bash|zsh|fish>'
  static override args = { shell: arg({ required: true, description: 'bash, zsh or fish', choices: SHELLS }) }

  async run(): Promise<void> {
    const { args } = this.input(CompletionCommand)
    const shell = SHELLS.find((known) => known === args.shell)
    if (shell === undefined) throw new ExitError(`error : specify one of these shells: ${SHELLS.join(', ')}`)
    const { bin, commands, stdout } = this.context
    stdout.write(await completionScript({ bin, globals, commands }, shell))
  }
}
