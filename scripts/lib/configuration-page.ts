import { COMPONENTS, describeSection } from '@ipfs-cluster/config'
import type { Component, OptionDoc } from '@ipfs-cluster/config'

const HEADING = `# Configuration

Generated from the declarations of the options by \`npm run docs\`.

A peer reads its configuration from \`service.json\` in its directory, which \`ipfs-cluster-service init\` creates. Environment
variables, listed with the options, override the file. There, lists are separated by commas and maps are written as
\`key:value,key:value\`. Durations are strings such as \`1h30m\`, \`5s\` or \`200ms\`.

APIs and informers run only if their section is in the file. Other components that are absent from the file run with their
defaults. \`ipfs-cluster-service config show --origin\` prints the effective configuration and the origin of each value;
\`config validate\` checks it.
`

/** The reference page of service.json. */
export function configurationPage(): string {
  return [HEADING, ...COMPONENTS.map(componentText)].join('\n')
}

function componentText({ path, section }: Component): string {
  const options = describeSection(section)
  const engine = options.filter(isKept)
  const last = engine.at(-1)
  const kept =
    last === undefined
      ? ''
      : `\nThe options of the engine (\`${groupOf(last)}\`) are those of the Go release. They are kept in the file and not used.\n`
  return `## \`${path.join('.')}\`\n\n${section.doc}\n\n${table(options.filter((option) => !isKept(option)))}${kept}`
}

/** True for options of Go's storage engines, which are only preserved. */
function isKept({ doc }: OptionDoc): boolean {
  return doc.endsWith('not used.')
}

function groupOf({ key }: OptionDoc): string {
  return key.split('.').at(-2) ?? ''
}

function table(options: readonly OptionDoc[]): string {
  const rows = options.map(
    ({ key, default: value, allowed, env, doc }) =>
      `| \`${withoutSection(key)}\` | ${code(value)} | ${cell(allowed)} | ${cell(doc)} | \`${env}\` |\n`
  )
  return `| key | default | allowed | description | variable |\n|---|---|---|---|---|\n${rows.join('')}`
}

/** Removes the section from a key. Only the sections of plugins contain a dot. */
function withoutSection(key: string): string {
  return key.replace(/^(?:\w+\.plugin|\w+)\./, '')
}

function code(value: string): string {
  return value === 'made by init' ? value : `\`${cell(value)}\``
}

function cell(text: string): string {
  return text.replaceAll('|', '\\|')
}
