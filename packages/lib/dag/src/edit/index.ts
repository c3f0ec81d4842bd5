/**
 * @packageDocumentation
 *
 * Changes one path of a stored UnixFS directory. The cost follows the depth of the path, and the result has the CID that
 * importing the whole tree with the same profile gives.
 *
 * @example
 * const edited = await editTree(blocks, root, { action: 'remove', path: ['docs', 'old.txt'] }, { profile })
 * for (const block of edited.blocks) await target.put(block)
 */
export { editTree } from './edit-tree.ts'
export type { EditedTree, EditOptions, TreeEdit } from './edit-tree.ts'
