// Resolves the packages of this repository to their sources. The option `customExportConditions` is not enough: Jest
// ignores it when it looks for the tests that depend on a changed file, so `--watch` would miss those of other packages.
module.exports = (path, options) => {
  const conditions = ['@ipfs-cluster/source', ...(options.conditions ?? ['node', 'import', 'default'])]
  return options.defaultResolver(path, { ...options, conditions })
}
