import { completionScript, manPage } from '@ipfs-cluster/cli-kit'
import type { FlagMap, Program } from '@ipfs-cluster/cli-kit'
import { program as ctl } from 'ipfs-cluster-ctl'
import { followProgram } from 'ipfs-cluster-follow'
import { program as service } from 'ipfs-cluster-service'
import type { ProgramName } from './program-files.ts'

/**
 * README, manual page and shell completions of a program by file name, generated from the declarations of its commands.
 *
 * @param date - date of the release, as `YYYY-MM-DD`
 */
export async function documentsOf(name: ProgramName, date: string): Promise<Record<string, string>> {
  if (name === 'ipfs-cluster-ctl') return await documents(ctl, date)
  return name === 'ipfs-cluster-service' ? await documents(service, date) : await documents(followProgram(), date)
}

async function documents<G extends FlagMap>(program: Program<G>, date: string): Promise<Record<string, string>> {
  const { bin, version } = program
  return {
    'README.md': readme(bin, version),
    [`${bin}.1`]: await manPage(program, date),
    [`completions/${bin}.bash`]: await completionScript(program, 'bash'),
    // zsh requires the name of the function in it.
    [`completions/_${bin.replaceAll('-', '_')}`]: await completionScript(program, 'zsh'),
    [`completions/${bin}.fish`]: await completionScript(program, 'fish')
  }
}

function readme(bin: string, version: string): string {
  return `# ${bin} ${version}

Keep the files in this directory together. To install the program, create a symbolic link in a directory on your PATH:

    ln -s "$PWD/${bin}" /usr/local/bin/

Run \`${bin} help\` to list the commands, or \`man ./${bin}.1\` to read the manual page.
To install the manual page, create a link to it in /usr/local/share/man/man1.

To enable shell completion, use the file for your shell in the completions directory:

    bash    link ${bin}.bash as /usr/local/share/bash-completion/completions/${bin}
    zsh     link _${bin.replaceAll('-', '_')} into a directory in $fpath, such as /usr/local/share/zsh/site-functions
    fish    link ${bin}.fish into ~/.config/fish/completions

The license is in LICENSE, and the licenses of third-party packages are in LICENSES-THIRD-PARTY.txt.
`
}
