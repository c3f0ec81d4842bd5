import { defineConfig } from 'oxlint'
import type { OxlintOverride } from 'oxlint'

/** Words that we once coined, and the terms to use in identifiers instead. Add each word that a renaming removes. */
const COINED_WORDS = {
  adopt: 'import',
  anew: 'again',
  announcer: 'rebroadcaster',
  answerer: 'status source',
  asker: 'client',
  complaint: 'rate-limited warning',
  door: 'port or URL',
  fellow: 'other peer',
  gather: 'coalesce',
  gathered: 'coalesced',
  giver: 'provider',
  greeter: 'rebroadcaster',
  harmless: 'sanitized',
  mend: 'repair',
  mender: 'repair',
  mover: 'rebalancer',
  patience: 'timeout',
  patient: 'low-priority',
  refill: 'requeue',
  remembered: 'cached',
  resting: 'settled or idle',
  rotten: 'corrupt',
  say: 'log or print',
  silence: 'idle or stall timeout',
  stranger: 'untrusted peer',
  stretch: 'range',
  tap: 'interceptor',
  teller: 'publisher',
  thrifty: 'coalescing',
  unanswered: 'unreachable or pending',
  unwritten: 'read-only',
  upkeep: 'maintenance',
  walker: 'DAG syncer'
}

/** Names of variables, functions, types, members and parameters where they are declared. */
const DECLARED_NAMES = [
  ':matches(VariableDeclarator, FunctionDeclaration, ClassDeclaration) > Identifier.id',
  ':matches(TSInterfaceDeclaration, TSTypeAliasDeclaration) > Identifier.id',
  ':matches(MethodDefinition, PropertyDefinition, TSMethodSignature, TSPropertySignature) > .key',
  ':function > Identifier.params'
].join(', ')

const NO_COINED_WORDS = Object.entries(COINED_WORDS).map(([word, term]) => {
  const capitalized = word.charAt(0).toUpperCase() + word.slice(1)
  const pattern = `(^|_)${word}s?(?![a-z])|${capitalized}s?(?![a-z])|(^|_)${word.toUpperCase()}S?(?![A-Z])`
  return {
    selector: `:matches(${DECLARED_NAMES})[name=/${pattern}/]`,
    message: `Use the term of the field, ${term}, instead of '${word}' (see the glossary in CONTRIBUTING.md).`
  }
})

/** These constructs put several steps into one statement. Lazy initialization with `??=` is a standard idiom. */
const NO_PACKED_STATEMENTS = [
  {
    selector: 'VariableDeclarator[id.type=ArrayPattern] > ArrayExpression.init:not(:has(> SpreadElement))',
    message: 'Declare each name in a statement of its own.'
  },
  {
    selector:
      "AssignmentExpression[operator!='??=']:not(ExpressionStatement > *, ForStatement > .init, ForStatement > .update, ArrowFunctionExpression > .body)",
    message: 'Assign in a statement of its own.'
  }
]

/** It is easy to multiply the counts of `statfs` by the wrong one of its two block sizes. */
const NO_STATFS = {
  selector:
    ':matches(ImportSpecifier > .imported, MemberExpression > .property, Property > .key)[name=/^statfs(Sync)?$/]',
  message: 'Measure a file system with diskSpace of @ipfs-cluster/runtime.'
}

const RESTRICTED_SYNTAX = [...NO_COINED_WORDS, ...NO_PACKED_STATEMENTS, NO_STATFS]

/** A condition around `skip` hides a test on exactly the machines on which it is not noticed. */
const NO_SKIPS = ['describe', 'it', 'test'].flatMap((object) =>
  ['skip', 'only', 'todo'].map((property) => ({
    object,
    property,
    message: 'Do not skip tests. Declare prerequisites with needs() (see CONTRIBUTING.md).'
  }))
)

/** The `recommended-type-checked` rules of typescript-eslint without `require-await`, and a few stricter ones. */
const RULES = [
  'no-array-constructor',
  'no-console',
  'no-extend-native',
  'no-import-assign',
  'no-unused-expressions',
  'no-var',
  'prefer-const',
  'prefer-rest-params',
  'prefer-spread',
  'typescript/await-thenable',
  'typescript/ban-ts-comment',
  'typescript/explicit-module-boundary-types',
  'typescript/no-array-delete',
  'typescript/no-base-to-string',
  'typescript/no-duplicate-enum-values',
  'typescript/no-duplicate-type-constituents',
  'typescript/no-empty-object-type',
  'typescript/no-explicit-any',
  'typescript/no-extra-non-null-assertion',
  'typescript/no-floating-promises',
  'typescript/no-for-in-array',
  'typescript/no-implied-eval',
  'typescript/no-misused-new',
  'typescript/no-misused-promises',
  'typescript/no-namespace',
  'typescript/no-non-null-asserted-optional-chain',
  'typescript/no-non-null-assertion',
  'typescript/no-redundant-type-constituents',
  'typescript/no-require-imports',
  'typescript/no-this-alias',
  'typescript/no-unnecessary-type-assertion',
  'typescript/no-unnecessary-type-constraint',
  'typescript/no-unsafe-argument',
  'typescript/no-unsafe-assignment',
  'typescript/no-unsafe-call',
  'typescript/no-unsafe-declaration-merging',
  'typescript/no-unsafe-enum-comparison',
  'typescript/no-unsafe-function-type',
  'typescript/no-unsafe-member-access',
  'typescript/no-unsafe-return',
  'typescript/no-unsafe-unary-minus',
  'typescript/no-wrapper-object-types',
  'typescript/only-throw-error',
  'typescript/prefer-as-const',
  'typescript/prefer-namespace-keyword',
  'typescript/prefer-promise-reject-errors',
  'typescript/restrict-plus-operands',
  'typescript/triple-slash-reference',
  'typescript/unbound-method'
]

/** The methods of the consensus that change the pinset. */
const NO_PINSET_WRITES = ['logPin', 'swapPin', 'logUnpin'].map((property) => ({
  property,
  message: 'Change the pinset through the PinWriter (docs/architecture.md#the-pin-writer).'
}))

/** The calls that remove content, each with the only files of core that can make it. */
const REMOVALS = [
  { property: 'removeWith', files: ['operations/removal/removals.ts'] },
  {
    property: 'removePin',
    files: ['operations/removal/removals.ts', 'operations/pin/sharded/child-pins.ts', 'peer/rpc-services.ts']
  },
  {
    property: 'unpin',
    files: [
      'ipfs/watch/node-watch.ts',
      'tracker/trash/local-trash.ts',
      'tracker/queue/operation-runner.ts',
      'tracker/volunteer/ledger.ts',
      'tracker/volunteer/share.ts',
      'peer/cluster.ts',
      'peer/connector-chain.ts'
    ]
  },
  { property: 'removeBlocks', files: ['ipfs/watch/capacity.ts', 'ipfs/replace-blocks.ts'] }
]

/** The ways to test for the status `pinned`, which alone does not mean that a replica counts. */
const NO_PINNED_COMPARISONS = [
  {
    selector: `:matches(BinaryExpression, SwitchCase, ArrayExpression, CallExpression[callee.property.name=/^(includes|has)$/]) > Literal[value='pinned']`,
    message: 'Decide with verdictOf or isHeld of @ipfs-cluster/api (docs/architecture.md#the-verdict-on-a-pin).'
  }
]

/** The files that define, produce or print a status, and those in which `pinned` is not a status. */
const USES_PINNED = [
  'api/src/pins/evidence.ts',
  'core/src/tracker/**',
  'core/src/members/rpc/listing-messages.ts',
  'core/src/members/status/explain.ts',
  'http/src/pinsvc/{pinsvc-status,status-predicate}.ts',
  'ctl/src/output/{status,erasure}.ts',
  'console/src/screens/pins/pin-peers.tsx',
  'follow/src/ipfs/embedded-node.ts',
  '{config,ipfs-node,simulator}/src/**'
].map((files) => `packages/${files}`)

const OUTBOUND_RULE = 'Connect through lib/runtime/src/outbound (docs/architecture.md#outbound-connections).'

/** Ways to connect that the rules on imports cannot see. Node gives up on an address after half a second. */
const NO_BARE_CONNECTIONS = [
  "CallExpression[callee.name='tcp']:not(CallExpression[callee.name='withAddressRace'] > *)",
  ":matches(ImportExpression, CallExpression[callee.property.name='getBuiltinModule']) > Literal[value=/^(undici|node:(net|tls|https?|http2))$/]"
].map((selector) => ({ selector, message: OUTBOUND_RULE }))

/** Later overrides replace the options of earlier ones, so each file gets its complete list. */
const SOURCE_OVERRIDES = ['*/src/**', 'core/src/**', ...new Set(REMOVALS.flatMap(({ files }) => files))].flatMap(
  (file): OxlintOverride[] => {
    const message = 'Remove content through Removals or LocalTrash (docs/architecture.md#removal-paths).'
    const forbidden = REMOVALS.filter(({ files }) => file !== '*/src/**' && !files.includes(file)).map(
      ({ property }) => ({ selector: `CallExpression[callee.property.name='${property}']`, message })
    )
    const files = [file.endsWith('**') ? `packages/${file}` : `packages/core/src/${file}`]
    const restricted = [...RESTRICTED_SYNTAX, ...NO_BARE_CONNECTIONS, ...forbidden]
    return [
      { files, rules: { 'eslint-js/no-restricted-syntax': ['error', ...restricted] } },
      {
        files,
        excludeFiles: USES_PINNED,
        rules: { 'eslint-js/no-restricted-syntax': ['error', ...restricted, ...NO_PINNED_COMPARISONS] }
      }
    ]
  }
)

/**
 * Clients that would bypass the race of addresses, the `User-Agent` or the proxy variables. `fetch` and undici's
 * `request` have all three.
 */
const NO_DIRECT_CLIENTS = [
  { name: 'undici', allowImportNames: ['request', 'getGlobalDispatcher', 'interceptors', 'util'] },
  ...['node:http', 'node:https'].map((name) => ({
    name,
    allowImportNames: ['createServer', 'Server', 'STATUS_CODES']
  })),
  { name: 'node:http2' },
  { name: 'node:net', allowImportNames: ['createServer', 'BlockList', 'isIP', 'isIPv4', 'isIPv6'] },
  { name: 'node:tls', allowImportNames: ['createSecureContext', 'Server'] },
  { name: '@smithy/node-http-handler' },
  { name: '@ipfs-cluster/client/socket', importNames: ['socketTransport'] }
].map((path) => ({
  ...path,
  allowTypeImports: true,
  message: OUTBOUND_RULE
}))

/** With the wrong options, the window of a stream never grows, and a transfer from a distant peer crawls. */
const NO_OTHER_MUXERS = {
  group: ['@libp2p/yamux', '@libp2p/mplex', '@chainsafe/libp2p-yamux'],
  message: 'Build a muxer with createYamux of @ipfs-cluster/p2p/muxer.'
}

export default defineConfig({
  plugins: ['typescript', 'import'],
  jsPlugins: [{ name: 'eslint-js', specifier: 'oxlint-plugin-eslint' }],
  options: { typeAware: true, denyWarnings: true, reportUnusedDisableDirectives: 'error' },
  categories: { correctness: 'off' },
  ignorePatterns: ['**/fixtures/**', 'packages/**/proto/**', 'scripts/tools/{site,verified-fetch}/**'],
  rules: {
    ...Object.fromEntries(RULES.map((rule) => [rule, 'error'])),
    // Without `await`, a `finally` block or a disposal runs before the returned promise settles.
    'typescript/return-await': ['error', 'error-handling-correctness-only'],
    'typescript/consistent-type-imports': ['error', { fixStyle: 'separate-type-imports' }],
    'typescript/restrict-template-expressions': ['error', { allowNumber: true, allowBoolean: true, allowAny: false }],
    'typescript/switch-exhaustiveness-check': ['error', { considerDefaultExhaustiveForUnions: true }],
    'no-unused-vars': ['error', { argsIgnorePattern: '^_', varsIgnorePattern: '^_' }],
    // A default export has no name to search for.
    'import/no-default-export': 'error',
    'eslint-js/no-restricted-properties': ['error', ...NO_SKIPS],
    'eslint-js/no-restricted-syntax': ['error', ...RESTRICTED_SYNTAX]
  },
  overrides: [
    {
      files: ['packages/*/src/**'],
      excludeFiles: ['packages/core/src/consensus/pin-writer.ts'],
      rules: { 'eslint-js/no-restricted-properties': ['error', ...NO_PINSET_WRITES] }
    },
    ...SOURCE_OVERRIDES,
    {
      // This transport loads the network modules on demand, and connects with `raceAddresses`.
      files: ['packages/client/src/transport/socket/{connect,exchange}.ts'],
      rules: { 'eslint-js/no-restricted-syntax': ['error', ...RESTRICTED_SYNTAX] }
    },
    {
      files: ['packages/lib/*/src/**'],
      excludeFiles: ['packages/lib/runtime/src/outbound/**'],
      rules: { 'eslint-js/no-restricted-syntax': ['error', ...RESTRICTED_SYNTAX, ...NO_BARE_CONNECTIONS] }
    },
    {
      files: ['packages/*/src/**', 'packages/lib/*/src/**'],
      excludeFiles: [
        'packages/lib/runtime/src/outbound/**',
        'packages/ctl/src/connection/proxy.ts',
        'packages/ipfs-node/src/bucket/request-handler.ts',
        // The callers of this library choose the proxy.
        'packages/client/src/transport/**',
        // These connect only to the API of their own peer.
        'packages/ctl/src/connection/local-socket.ts',
        'packages/follow/src/{api,api-socket}.ts',
        'packages/service/src/doctor/{health-checks,ports}.ts',
        // This replaces the network.
        'packages/simulator/src/platform/platform.ts'
      ],
      rules: { 'no-restricted-imports': ['error', { paths: NO_DIRECT_CLIENTS }] }
    },
    {
      files: ['packages/*/src/**', 'packages/lib/*/src/**'],
      excludeFiles: ['packages/lib/p2p/src/muxer/yamux.ts'],
      rules: { 'eslint-js/no-restricted-imports': ['error', { patterns: [NO_OTHER_MUXERS] }] }
    },
    {
      // Unlike an alias, `interface X extends Infer<typeof X> {}` keeps its name in editors and lists its members in TypeDoc.
      files: ['packages/api/src/**'],
      rules: { 'typescript/no-empty-object-type': ['error', { allowInterfaces: 'with-single-extends' }] }
    },
    {
      // Tests and scripts print their results, and an assertion has often just shown that a value is there.
      files: ['**/test/**', '**/test-suites/**', 'testing/**', 'e2e/**', 'bench/**', 'scripts/**', '*.{mjs,cjs}'],
      rules: {
        'no-console': 'off',
        'typescript/no-non-null-assertion': 'off',
        'typescript/no-unsafe-assignment': 'off',
        'typescript/no-unsafe-member-access': 'off',
        'typescript/no-unsafe-argument': 'off',
        'typescript/no-unsafe-call': 'off',
        'typescript/no-unsafe-return': 'off',
        'typescript/restrict-template-expressions': [
          'error',
          { allowNumber: true, allowBoolean: true, allowAny: true }
        ],
        // Functions that a helper hands out together are taken apart by their users; none of them is a method.
        'typescript/unbound-method': 'off'
      }
    },
    {
      // Configuration files and plugins: their tools ask for a default export.
      files: ['*.config.ts', '*.{mjs,cjs}'],
      rules: {
        'import/no-default-export': 'off',
        'typescript/explicit-module-boundary-types': 'off',
        'typescript/restrict-template-expressions': 'off'
      }
    }
  ]
})
