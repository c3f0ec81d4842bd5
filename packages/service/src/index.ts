/**
 * @packageDocumentation
 *
 * The program `ipfs-cluster-service`, which runs a peer of a cluster and manages its directory.
 *
 * @example
 * process.exitCode = await runProgram(program, ['init'], processIo())
 */
export { program } from './program.ts'
