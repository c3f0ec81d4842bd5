import { ClusterError } from '@ipfs-cluster/api'
import type { Hold } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import { outputName } from './entry-path.ts'
import { sortByName } from './unixfs/directory.ts'
import type { FileMetadata } from './metadata.ts'
import type { DagNode, NamedNode } from './unixfs/nodes.ts'

/**
 * Approximate bytes of memory, without names: for an entry, for a directory, and for a link while its directory is
 * built.
 */
const COSTS = { entry: 128, directory: 512, link: 1024 }

/** The size and the CID of a node, as Latin-1. As objects, they would take five times the memory. */
type PackedNode = string

/** A directory that is not built yet. Stores its subdirectories, but only the links of its files and symlinks. */
class Directory {
  readonly children = new Map<string, PackedNode | Directory>()
  metadata: FileMetadata = {}
}

/** The entries below one root. Its methods also throw the errors of {@link Hold}. */
export class DirectoryTree {
  readonly root = new Directory()
  readonly #memory: Hold
  /** The highest number of children in one directory. Directories are built one at a time. */
  #widest = 0

  /** @param memory - grows with each entry */
  constructor(memory: Hold) {
    this.#memory = memory
  }

  /**
   * Returns the subdirectory at a path. Creates it and its parents if necessary.
   *
   * @throws ClusterError `ERR_BAD_REQUEST` if one of them is a file
   */
  directory(path: readonly string[]): Directory {
    let directory = this.root
    let pathLength = 0
    for (const name of path) {
      // The output of each directory contains its whole path, so its cost includes the length of that path.
      pathLength += name.length + 1
      const child =
        directory.children.get(name) ?? this.#add(directory, name, new Directory(), COSTS.directory + pathLength)
      if (!(child instanceof Directory)) throw pathConflict(path)
      directory = child
    }
    return directory
  }

  /**
   * Adds a file or symlink. Replaces one with the same name, as in the Go release.
   *
   * @throws ClusterError `ERR_BAD_REQUEST` if a directory with that name exists
   */
  put(path: readonly string[], node: DagNode): void {
    const directory = this.directory(path.slice(0, -1))
    const name = path.at(-1) ?? ''
    if (directory.children.get(name) instanceof Directory) throw pathConflict(path)
    this.#add(directory, name, pack(node), node.cid.byteLength)
  }

  #add<T extends PackedNode | Directory>({ children }: Directory, name: string, child: T, bytes: number): T {
    const isWidest = children.size === this.#widest
    this.#memory.grow(COSTS.entry + 2 * name.length + bytes + (isWidest ? COSTS.link : 0))
    if (isWidest) this.#widest++
    // A substring would keep the whole path in memory, so the name is copied.
    children.set(Buffer.from(name, 'utf16le').toString('utf16le'), child)
    return child
  }
}

function pack({ cid, size }: DagNode): PackedNode {
  const bytes = Buffer.allocUnsafe(8 + cid.byteLength)
  bytes.writeDoubleBE(size)
  bytes.set(cid.bytes, 8)
  return bytes.toString('latin1')
}

function unpack(node: PackedNode): DagNode {
  const bytes = Buffer.from(node, 'latin1')
  return { cid: CID.decode(bytes.subarray(8)), size: bytes.readDoubleBE(), fileSize: 0 }
}

/** A directory whose children are all built. */
export interface CompleteDirectory {
  /** Name in the outputs. */
  readonly path: string
  /** The children, sorted by name. The iterable can be read only once. */
  readonly children: Iterable<NamedNode>
  readonly metadata: FileMetadata
}

/** A directory whose children are being built. */
interface OpenDirectory {
  readonly path: string
  readonly name: string
  readonly directory: Directory
  /** Names of the children, sorted. */
  readonly names: readonly string[]
  /** The names that are not visited yet. */
  readonly rest: Iterator<string>
}

/**
 * Yields the directories of a tree, subdirectories first, sorted by name. The caller passes the node of each directory
 * to `next`. Not recursive, since a path can have thousands of segments.
 *
 * @param path - name of the root in the outputs
 * @param emptyDirs - false omits subdirectories that had no entries, but like Kubo not their parents
 * @returns the node of the root
 */
export function* directoriesBottomUp(
  { root }: DirectoryTree,
  path: string,
  emptyDirs: boolean
): Generator<CompleteDirectory, DagNode, DagNode> {
  const above: OpenDirectory[] = []
  let current = opened(root, '', path)
  for (;;) {
    const inner = nextDirectory(current, emptyDirs)
    if (inner !== undefined) {
      above.push(current)
      current = inner
      continue
    }
    const node = yield { path: current.path, children: nodesOf(current), metadata: current.directory.metadata }
    const parent = above.pop()
    if (parent === undefined) return node
    parent.directory.children.set(current.name, pack(node))
    current = parent
  }
}

function opened(directory: Directory, name: string, path: string): OpenDirectory {
  const names = sortByName([...directory.children.keys()], (each) => each)
  return { path, name, directory, names, rest: names.values() }
}

function nextDirectory({ path, rest, directory }: OpenDirectory, emptyDirs: boolean): OpenDirectory | undefined {
  for (let next = rest.next(); next.done !== true; next = rest.next()) {
    const child = directory.children.get(next.value)
    if (child instanceof Directory && (emptyDirs || child.children.size > 0))
      return opened(child, next.value, outputName(path, [next.value]))
  }
  return undefined
}

/** Yields the built children of a directory, and skips the subdirectories that were not built. */
function* nodesOf({ names, directory }: OpenDirectory): Generator<NamedNode> {
  for (const name of names) {
    const child = directory.children.get(name)
    if (typeof child === 'string') yield { name, ...unpack(child) }
  }
}

function pathConflict(path: readonly string[]): ClusterError {
  return new ClusterError('ERR_BAD_REQUEST', `${JSON.stringify(path.join('/'))} cannot be both a file and a directory`)
}
