// Resolves the packages of this repository to their sources, so that `--watch` finds the tests of other packages that
// depend on a changed file.
module.exports = (path, options) => {
  const conditions = ['@ipfs-cluster/source', ...(options.conditions ?? ['node', 'import', 'default'])]
  return options.defaultResolver(path, { ...options, conditions })
}
