/**
 * @packageDocumentation
 *
 * Aliases: names with a current CID and a history. Each version is a pin request, so aliases and users can share
 * content (docs/dev/decisions/0070-aliases.md).
 */
export { AliasTable } from './alias-table.ts'
export { Aliases } from './aliases.ts'
export type { Deployment } from './deployment.ts'
export { AliasEdits } from './edits.ts'
export type * from './interface.ts'
export { Publishing } from './ipns/publishing.ts'
export { fullName, parseAliasName } from './names.ts'
export type { AliasName } from './names.ts'
export { VersionBases } from './version-bases.ts'
