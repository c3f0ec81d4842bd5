import { flagNames } from './parse.ts'
import { isGroup } from './program.ts'
import type { ArgMap, Choices, FlagMap } from './flags.ts'
import type { CommandNode, Program } from './program.ts'

/** Supported shells. */
export const SHELLS = ['bash', 'zsh', 'fish'] as const
export type Shell = (typeof SHELLS)[number]

/** A command or group with the words that can follow it. */
interface Place {
  /** Program and commands, separated by spaces. */
  readonly path: string
  readonly commands: readonly { readonly name: string; readonly summary: string }[]
  readonly flags: readonly Option[]
  /** Possible arguments of the command. */
  readonly choices: Choices | undefined
}

interface Option {
  /** Names with their dashes. */
  readonly names: readonly string[]
  readonly takesValue: boolean
  readonly choices: Choices | undefined
  readonly summary: string
}

/**
 * Generates a completion script for the commands, flags and known values of a program. For other words, the shell
 * completes file names.
 */
export async function completionScript<G extends FlagMap>(
  program: Pick<Program<G>, 'bin' | 'globals' | 'commands'>,
  shell: Shell
): Promise<string> {
  const { bin, globals, commands } = program
  const places = await placesBelow({ path: bin, flags: globals, args: {} }, commands)
  return SCRIPTS[shell](bin, places)
}

const SCRIPTS: Readonly<Record<Shell, (bin: string, places: readonly Place[]) => string>> = {
  bash: bashScript,
  zsh: zshScript,
  fish: fishScript
}

async function placesBelow<G extends FlagMap>(
  here: { path: string; flags: FlagMap; args: ArgMap },
  nodes: readonly CommandNode<G>[]
): Promise<Place[]> {
  const children = await Promise.all(nodes.map(describe))
  const shown = children.filter(({ hidden }) => !hidden)
  const commands = shown.filter(({ name }) => !isPlaceholder(name)).map(({ name, summary }) => ({ name, summary }))
  const below = shown.map((child) => placesBelow({ ...child, path: `${here.path} ${child.name}` }, child.nodes))
  const choices = Object.values(here.args).find((each) => each.choices !== undefined)?.choices
  return [{ path: here.path, commands, flags: optionsOf(here.flags), choices }, ...(await Promise.all(below)).flat()]
}

/** True for placeholders: a group named `<clusterName>` stands for any word. */
function isPlaceholder(name: string): boolean {
  return name.startsWith('<')
}

/** Paths that end in a placeholder. */
function placeholderPaths(places: readonly Place[]): { path: string; parent: string }[] {
  const paths = places.map(({ path }) => ({ path, parent: path.slice(0, path.lastIndexOf(' ')) }))
  return paths.filter(({ path, parent }) => isPlaceholder(path.slice(parent.length + 1)))
}

interface Described<G extends FlagMap> {
  readonly name: string
  readonly summary: string
  readonly hidden: boolean
  readonly flags: FlagMap
  readonly args: ArgMap
  readonly nodes: readonly CommandNode<G>[]
}

async function describe<G extends FlagMap>(node: CommandNode<G>): Promise<Described<G>> {
  const { name } = node
  if (isGroup(node)) {
    return { name, summary: node.summary, hidden: false, flags: {}, args: {}, nodes: node.commands }
  }
  const { summary, hidden, flags, args } = await node.load()
  return { name, summary, hidden, flags, args, nodes: [] }
}

function optionsOf(flags: FlagMap): Option[] {
  return Object.entries(flags)
    .filter(([, flag]) => flag.hidden !== true)
    .map(([key, flag]) => ({
      names: flagNames(key, flag).map((name) => (name.length === 1 ? `-${name}` : `--${name}`)),
      takesValue: flag.type === 'option',
      choices: flag.choices,
      summary: flag.summary ?? ''
    }))
}

/** Name of the shell function. */
function functionName(bin: string): string {
  return `_${bin.replaceAll('-', '_')}`
}

/**
 * Shell code for bash and zsh that loops over the words before the cursor. It finds the path of commands, the index of
 * its first word, and the option whose value is being completed, in which case `i` is after the cursor.
 */
function walk(bin: string, places: readonly Place[], word: string, last: string, start: number): string {
  const paths = places.slice(1).map(({ path }) => quote(path))
  const valued = places.flatMap(({ path, flags }) =>
    flags.filter(({ takesValue }) => takesValue).flatMap(({ names }) => names.map((name) => quote(`${path} ${name}`)))
  )
  const others = placeholderPaths(places).map(
    ({ path, parent }) => `
      ${quote(`${parent} `)}[!-]*)
        place=${quote(path)}
        ((first > i)) && first=$i
        ;;`
  )
  return `  local place=${quote(bin)} option= first=${last} i word
  for ((i = ${start}; i < ${last}; i++)); do
    word=${word}
    case "$place $word" in
      ${paths.join(' | ')})
        place="$place $word"
        ((first > i)) && first=$i
        ;;
      ${valued.join(' | ')})
        option="$place $word"
        ((i++))
        ;;${others.join('')}
    esac
  done`
}

/** Patterns of a `case` for options with known values, with these values. */
function choicesOf(places: readonly Place[]): [pattern: string, choices: Choices][] {
  return places.flatMap(({ path, flags }) =>
    flags.flatMap(({ names, choices }): [string, Choices][] => {
      return choices === undefined ? [] : [[names.map((name) => quote(`${path} ${name}`)).join(' | '), choices]]
    })
  )
}

function bashScript(bin: string, places: readonly Place[]): string {
  const name = functionName(bin)
  const cases = places.map(({ path, commands, flags, choices }) => {
    const words = [...commands.map((command) => command.name), ...flags.flatMap(({ names }) => names)]
    return `    ${quote(path)}) words="${[...words, wordsOf(choices, BASH_CALL)].join(' ').trimEnd()}" ;;`
  })
  const values = choicesOf(places).map(([pattern, choices]) => {
    return `      ${pattern}) words="${wordsOf(choices, BASH_CALL)}" ;;`
  })
  return `# Completion of ${bin} for bash
${name}() {
${walk(bin, places, '${COMP_WORDS[i]}', 'COMP_CWORD', 1)}
  local words= current=\${COMP_WORDS[COMP_CWORD]} before=
  if ((i > COMP_CWORD)); then
    case "$option" in
${values.join('\n')}
      # Other values are for the shell to complete.
      *) return 1 ;;
    esac
    # In a list each item is completed.
    [[ $current == *,* ]] && before=\${current%,*},
    # The bash of macOS has no compopt.
    compopt +o default 2> /dev/null
  else
    case "$place" in
${cases.join('\n')}
    esac
  fi
  # No word has a space in it, and the bash of macOS has no mapfile.
  COMPREPLY=($(compgen -P "$before" -W "$words" -- "\${current##*,}"))
}
complete -o default -F ${name} ${bin}
`
}

/** Possible values as text within double quotes, for bash and zsh. */
function wordsOf(choices: Choices | undefined, call: string): string {
  if (choices === undefined) return ''
  return 'command' in choices ? `$(${call} ${choices.command} 2> /dev/null)` : choices.join(' ')
}

/** Calls the program with the global options of the command line, which may contain the host. */
const BASH_CALL = '"${COMP_WORDS[@]:0:first}"'
const ZSH_CALL = '"${(@)words[1,first-1]}"'

function zshScript(bin: string, places: readonly Place[]): string {
  const name = functionName(bin)
  const described = (word: string, summary: string): string => quote(`${word.replaceAll(':', '\\:')}:${summary}`)
  const cases = places.map(({ path, commands, flags, choices }) => {
    const words = [
      ...commands.map((command) => described(command.name, command.summary)),
      ...flags.flatMap(({ names, summary }) => names.map((flag) => described(flag, summary)))
    ]
    const values = choices === undefined ? '' : ` \${=:-"${wordsOf(choices, ZSH_CALL)}"}`
    return `    ${quote(path)}) choices=(${words.join(' ')}${values}) ;;`
  })
  const values = choicesOf(places).map(([pattern, choices]) => {
    return `      ${pattern}) compadd -- \${=:-"${wordsOf(choices, ZSH_CALL)}"} ;;`
  })
  return `#compdef ${bin}
# Completion of ${bin} for zsh
${name}() {
${walk(bin, places, '$words[i]', 'CURRENT', 2)}
  if ((i > CURRENT)); then
    # In a list each item is completed.
    compset -P '*,'
    case "$option" in
${values.join('\n')}
      *) _files ;;
    esac
    return
  fi
  local -a choices
  case "$place" in
${cases.join('\n')}
  esac
  _describe -t commands ${quote(bin)} choices || _files
}
# A file in $fpath is read at the first completion and has to give it, a script that is sourced has not.
if [[ "\${funcstack[1]}" = ${name} ]]; then ${name}; else compdef ${name} ${bin}; fi
`
}

function fishScript(bin: string, places: readonly Place[]): string {
  const name = `_${functionName(bin)}_place`
  const paths = places.slice(1).map(({ path }) => quote(path))
  const lines = places.flatMap((place) => fishLines(bin, name, place))
  const others = placeholderPaths(places).map(
    ({ path, parent }) => `
            case ${quote(`${parent} -*`)}
            case ${quote(`${parent} *`)}
                set place ${quote(path)}`
  )
  return `# Completion of ${bin} for fish
function ${name}
    set -l place ${quote(bin)}
    for word in (commandline -opc)[2..-1]
        switch "$place $word"
            case ${paths.join(' ')}
                set place "$place $word"${others.join('')}
        end
    end
    echo $place
end
${lines.join('\n')}
`
}

function fishLines(bin: string, name: string, { path, commands, flags, choices }: Place): string[] {
  const start = `complete -c ${bin} -n ${quote(`test (${name}) = "${path}"`)}`
  const names = commands.map((command) => `${start} -f -a ${command.name} -d ${quote(command.summary)}`)
  const options = flags.map((option) => {
    const forms = option.names.map((form) => (form.startsWith('--') ? `-l ${form.slice(2)}` : `-s ${form.slice(1)}`))
    const value = option.choices === undefined ? ' -r' : ` -x -a ${fishWords(bin, option.choices)}`
    return `${start} ${forms.join(' ')}${option.takesValue ? value : ''} -d ${quote(option.summary)}`
  })
  return [...names, ...options, ...(choices === undefined ? [] : [`${start} -f -a ${fishWords(bin, choices)}`])]
}

function fishWords(bin: string, choices: Choices): string {
  return quote('command' in choices ? `(${bin} ${choices.command} 2> /dev/null)` : choices.join(' '))
}

/** Quotes a word for any shell. */
function quote(word: string): string {
  return `'${word.replaceAll("'", "'\\''")}'`
}
