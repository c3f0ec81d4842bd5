/**
 * @packageDocumentation
 *
 * Reads DAGs, paths, and UnixFS files and directories from any source of blocks. Errors use Kubo's messages.
 *
 * @example
 * const { cid } = await resolve(blocks, `${root}/photos/cat.jpg`)
 * const file = await unixfsNode(blocks, cid)
 * for await (const bytes of readFile(blocks, file, { offset: 1024 })) process.stdout.write(bytes)
 */
export * from '../tar/encode-tar.ts'
export * from './car.ts'
export * from './codecs.ts'
export * from './compare.ts'
export * from './dag-counter.ts'
export * from './directory.ts'
export * from './errors.ts'
export * from './exact-values.ts'
export * from './file.ts'
export * from './http-range.ts'
export type * from './interface.ts'
export { LinkStack } from './link-stack.ts'
export type { Link, Links, Traversal, Visit } from './link-stack.ts'
export * from './node.ts'
export * from './path.ts'
export * from './redirects.ts'
export * from './select.ts'
export * from './tar.ts'
export * from './tree.ts'
export * from './walk.ts'
export { FetchWindow } from './window.ts'
