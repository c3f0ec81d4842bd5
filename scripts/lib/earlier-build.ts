/** Builds the programs of an earlier commit of this repository, for upgrade tests and for benchmarks. */
import { spawnSync } from 'node:child_process'
import { existsSync, globSync, mkdirSync, mkdtempDisposableSync, realpathSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { root, runNode } from './project.ts'

/** Where the commits come from, and where their builds stay. */
export interface BuildPlaces {
  /** @default this repository */
  readonly repository?: string
  /** @default `dist/earlier`, which git, the linters and Jest ignore */
  readonly cache?: string
}

const CACHE = join(root, 'dist/earlier')

/** Directory of the programs of a commit, given by its full hash. Undefined until {@link buildCommit} has built them. */
export function findBuild(hash: string, { cache = CACHE }: BuildPlaces = {}): string | undefined {
  const bins = join(cache, hash, 'dist/bin')
  return existsSync(bins) ? bins : undefined
}

/**
 * Builds the three programs of a commit with its own lockfile and build script, and with a compiled ctl as in releases.
 * The first call for a commit needs the npm registry or npm's cache, and 1 GB of disk space. A build appears in the
 * cache only when it is complete, so calls may overlap or be interrupted.
 *
 * @param commit - any name that git resolves, of fd760648 or a later commit
 * @returns the directory of the programs
 * @throws Error with the next step if the clone lacks the commit, or if the build fails
 */
export async function buildCommit(commit: string, places: BuildPlaces = {}): Promise<string> {
  const { repository = root, cache = CACHE } = places
  const hash = resolveCommit(commit, repository)
  const built = findBuild(hash, places)
  if (built !== undefined) return built

  mkdirSync(cache, { recursive: true })
  removeAbandoned(cache)
  using staging = mkdtempDisposableSync(join(cache, `building-${process.pid}-`))
  const tree = join(staging.path, 'tree')
  process.stderr.write(`Building commit ${commit} in ${cache} ...\n`)
  checkOut(hash, repository, tree)
  const code = await runNode([join(tree, 'scripts/bootstrap.mjs'), '--install', 'build', '--compile'])
  // If Bun fails, the build script uses the slower Node bundle of ctl, and still exits with 0.
  if (code !== 0 || !realpathSync(join(tree, 'dist/bin/ipfs-cluster-ctl')).includes('/packages/ctl/dist/bin/')) {
    throw new Error(`Cannot build commit ${commit}. Fix the error above, then run the command again.`)
  }
  try {
    renameSync(tree, join(cache, hash))
  } catch (err) {
    // Another call has finished first, and its programs may already run.
    if (findBuild(hash, places) === undefined) throw err
  }
  return join(cache, hash, 'dist/bin')
}

/** Returns the full hash. */
function resolveCommit(commit: string, repository: string): string {
  const git = (...args: string[]): string | undefined => {
    const { status, stdout, error } = spawnSync('git', args, { cwd: repository, encoding: 'utf8' })
    if (error !== undefined) throw new Error(`Cannot build commit ${commit}: git does not run. Install git.`)
    return status === 0 ? stdout.trim() : undefined
  }
  const hash = git('rev-parse', '--verify', '--quiet', '--end-of-options', `${commit}^{commit}`)
  if (hash !== undefined) return hash
  const advice = !existsSync(join(repository, '.git'))
    ? 'these sources have no git history. Get them with git clone, and run the command there'
    : git('rev-parse', '--is-shallow-repository') === 'true'
      ? 'this clone is shallow. Run git fetch --unshallow, then run the command again'
      : 'this clone does not have it. Check the name, or run git fetch, then run the command again'
  throw new Error(`Cannot build commit ${commit}: ${advice}.`)
}

/** Writes the files of a commit. Unlike `git worktree`, a separate index leaves no trace in the repository. */
function checkOut(hash: string, repository: string, tree: string): void {
  const env = { ...process.env, GIT_INDEX_FILE: `${tree}.index` }
  for (const args of [
    ['read-tree', hash],
    ['checkout-index', '--all', `--prefix=${tree}/`]
  ]) {
    const { status, stderr } = spawnSync('git', args, { cwd: repository, env, encoding: 'utf8' })
    if (status !== 0) throw new Error(`Cannot check out commit ${hash}: ${stderr.trim()}`)
  }
}

/** Frees the disk space of builds whose process was killed. */
function removeAbandoned(cache: string): void {
  for (const name of globSync('building-*', { cwd: cache })) {
    if (!isRunning(Number(name.split('-')[1]))) rmSync(join(cache, name), { recursive: true, force: true })
  }
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch (err) {
    return (err as NodeJS.ErrnoException).code === 'EPERM'
  }
}
