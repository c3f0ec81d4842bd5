/** The entry point for oclif's tools, which `oclif` in package.json names. */
import { commandClasses } from '@ipfs-cluster/cli-kit/oclif'
import { followProgram } from './program.ts'

export { ProgramHelp } from '@ipfs-cluster/cli-kit/oclif'

export const COMMANDS = await commandClasses(followProgram())
