/**
 * @packageDocumentation
 *
 * Changes one path of a stored UnixFS directory. The cost depends on the depth of the path. The resulting CID is the
 * same as after importing the whole tree with the same profile.
 *
 * @example
 * const edited = await editTree(blocks, root, { action: 'remove', path: ['docs', 'old.txt'] }, { profile })
 * for (const block of edited.blocks) await target.put(block)
 */
export { editTree } from './edit-tree.ts'
export type { EditedTree, EditOptions, TreeEdit } from './edit-tree.ts'
