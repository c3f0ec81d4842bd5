// The directions of imports (docs/architecture.md). A directory may import what stands above it, be it types alone;
// what it needs of others is a narrow interface of its own.
const DIRECTORIES = {
  core: [
    'state',
    'ipfs',
    'network',
    'consensus',
    'allocation',
    'access',
    'tracker',
    'content',
    'members',
    'operations',
    'controllers',
    'health',
    'peer'
  ],
  http: ['reply', 'routing', 'auth', 'server', 'pinset', 'rest', 'pinsvc', 'proxy'],
  'ipfs-node': [
    'store',
    'repo',
    'dag',
    'bucket',
    'http',
    'names',
    'network',
    'pins',
    'exchange',
    'announce',
    'gateway',
    'hosting',
    'rpc'
  ],
  snapshots: ['cache', 'files', 'format', 'tree', 'trust', 'legacy', 'restorer', 'writer', 'run'],
  ctl: [
    'output',
    'connection',
    'arguments',
    'wait',
    'list',
    'pin',
    'import',
    'add',
    'get',
    'alias',
    'webdav',
    'commands'
  ]
}

/** The readers of earlier formats. Unless the order of a package lists them, they serve all its directories. */
const LEGACY = 'legacy'

/** What each package may import of the others. */
const PACKAGES = {
  api: [],
  'cli-kit': ['api'],
  multipart: [],
  runtime: ['api'],
  p2p: ['api', 'runtime'],
  'leveldb-verify': [],
  'go-datastores': ['leveldb-verify'],
  metrics: ['api', 'p2p', 'runtime'],
  datastore: ['api', 'leveldb-verify', 'runtime'],
  config: ['api', 'runtime'],
  dag: ['api', 'runtime'],
  denylist: ['dag', 'runtime'],
  erasure: ['api', 'dag', 'runtime'],
  gorpc: ['api', 'p2p', 'runtime'],
  raft: ['api', 'gorpc', 'p2p', 'runtime'],
  'merkle-crdt': ['api', 'datastore', 'p2p', 'runtime'],
  client: ['api', 'multipart', 'p2p', 'runtime'],
  console: ['api', 'client'],
  core: [
    'api',
    'config',
    'dag',
    'datastore',
    'denylist',
    'erasure',
    'gorpc',
    'merkle-crdt',
    'multipart',
    'p2p',
    'raft',
    'runtime'
  ],
  'ipfs-node': ['api', 'dag', 'denylist', 'leveldb-verify', 'multipart', 'p2p', 'runtime'],
  helia: ['api', 'core', 'dag', 'runtime'],
  http: ['api', 'config', 'core', 'dag', 'ipfs-node', 'multipart', 'p2p', 'runtime'],
  snapshots: ['api', 'client', 'dag', 'runtime'],
  ctl: ['api', 'cli-kit', 'client', 'dag', 'runtime', 'snapshots'],
  daemon: ['api', 'cli-kit', 'config', 'core', 'datastore', 'go-datastores', 'http', 'ipfs-node', 'metrics', 'runtime'],
  service: ['api', 'cli-kit', 'client', 'config', 'core', 'daemon', 'datastore', 'gorpc', 'p2p', 'runtime'],
  follow: ['api', 'cli-kit', 'client', 'config', 'core', 'daemon', 'datastore', 'runtime'],
  simulator: [
    'api',
    'cli-kit',
    'config',
    'core',
    'dag',
    'datastore',
    'erasure',
    'merkle-crdt',
    'p2p',
    'raft',
    'runtime'
  ]
}

const directoryRules = Object.entries(DIRECTORIES).flatMap(([name, directories]) => {
  const source = `^packages/${name}/src/`
  const unordered = directories.includes(LEGACY) ? [] : [LEGACY]
  const order = directories.map((directory, index) => {
    const allowed = [...directories.slice(0, index + 1), ...unordered]
    return {
      name: `${name}-${directory}`,
      comment: `${name}/src/${directory} may import only: ${allowed.join(', ')}`,
      severity: 'error',
      from: { path: `${source}${directory}/` },
      to: { path: `${source}[^/]+/`, pathNot: `${source}(${allowed.join('|')})/` }
    }
  })
  const listed = {
    name: `${name}-directories`,
    comment: `A feature belongs in the existing directories of ${name}.`,
    severity: 'error',
    from: {},
    to: { path: `${source}[^/]+/`, pathNot: `${source}(${[...directories, ...unordered].join('|')})/` }
  }
  return [...order, listed]
})

const packageRules = Object.entries(PACKAGES).map(([name, allowed]) => ({
  name: `package-${name}`,
  comment: `${name} may import only: ${allowed.join(', ') || 'no other package of this repository'}`,
  severity: 'error',
  from: { path: `^packages/(lib/)?${name}/src/` },
  to: { path: '^packages/', pathNot: `^packages/(lib/)?(${[name, ...allowed].join('|')})/` }
}))

export default {
  forbidden: [
    {
      name: 'no-circular',
      comment: 'A cycle has no first part to read, be it one of types.',
      severity: 'error',
      from: {},
      to: { circular: true }
    },
    {
      name: 'not-to-test',
      severity: 'error',
      from: { path: '^packages/(lib/|)[^/]+/src/' },
      to: { path: '^testing/|/(test|test-suites)/' }
    },
    {
      name: 'not-to-other-tests',
      comment: 'A helper that tests of several packages use belongs in the testing package.',
      severity: 'error',
      from: { path: '^(packages/lib/[^/]+|packages/[^/]+|[^/]+)/' },
      to: { path: '^packages/(lib/|)[^/]+/test/', pathNot: '^$1/' }
    },
    { name: 'not-to-unresolvable', severity: 'error', from: { path: '/src/' }, to: { couldNotResolve: true } },
    {
      name: 'not-to-dev-dep',
      comment: 'What ships must name what it needs in its own package.json.',
      severity: 'error',
      from: { path: '^packages/(lib/|)[^/]+/(src|proto)/', pathNot: '^packages/simulator/' },
      to: { dependencyTypes: ['npm-dev', 'npm-no-pkg', 'npm-unknown'], dependencyTypesNot: ['type-only'] }
    },
    {
      name: 'scripts-not-to-e2e',
      comment: 'The tests use the scripts. A script that needs the harness of the tests runs a program of it.',
      severity: 'error',
      from: { path: '^scripts/' },
      to: { path: '^(e2e|bench)/' }
    },
    {
      name: 'e2e-not-to-bench',
      comment: 'The benchmarks use the harness of the tests.',
      severity: 'error',
      from: { path: '^e2e/' },
      to: { path: '^bench/' }
    },
    {
      name: 'not-to-entry-point',
      comment: 'An entry point imports all directories, so it would bypass their order.',
      severity: 'error',
      from: { path: '^packages/(core|http)/src/[^/]+/' },
      to: { path: '^packages/$1/src/[^/]+$' }
    },
    {
      name: 'ctl-shared-files',
      comment: 'Every directory can import the files in ctl/src, so they must not import a feature.',
      severity: 'error',
      from: { path: '^packages/ctl/src/[^/]+$', pathNot: '/program\\.ts$' },
      to: { path: '^packages/ctl/src/[^/]+/', pathNot: '^packages/ctl/src/(output|connection|arguments|wait|legacy)/' }
    },
    {
      name: 'ctl-printers',
      comment: 'A printer is in ctl/src/output, or private to the command or the report that uses it.',
      severity: 'error',
      from: {
        path: '^packages/ctl/src/',
        pathNot: '^packages/ctl/src/(output/|commands/|[^/]+/report\\.ts$|index\\.ts$)'
      },
      to: { path: '^packages/ctl/src/output/printer\\.ts$' }
    },
    ...directoryRules,
    ...packageRules
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '/dist/|^scripts/tools/' },
    tsPreCompilationDeps: true,
    skipAnalysisNotInRules: true,
    combinedDependencies: false,
    tsConfig: { fileName: 'tsconfig.base.json' },
    enhancedResolveOptions: {
      conditionNames: ['@ipfs-cluster/source', 'import', 'node', 'module-sync', 'default', 'types'],
      exportsFields: ['exports'],
      extensions: ['.ts', '.tsx', '.mjs', '.js', '.json']
    }
  }
}
