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

The program needs the other files in this directory, so do not move it alone. Link it from a directory on PATH:

    ln -s "$PWD/${bin}" /usr/local/bin/

\`${bin} help\` lists the commands. The manual page is ${bin}.1: open it with \`man ./${bin}.1\`, or link it from
/usr/local/share/man/man1. The directory completions has shell completions:

    bash    link ${bin}.bash as /usr/local/share/bash-completion/completions/${bin}
    zsh     link _${bin.replaceAll('-', '_')} from a directory in $fpath, /usr/local/share/zsh/site-functions for one
    fish    link ${bin}.fish from ~/.config/fish/completions

The licence is in LICENSE, and the licences of third-party packages are in LICENSES-THIRD-PARTY.txt.
`
}
