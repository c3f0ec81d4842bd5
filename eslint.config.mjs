import tseslint from 'typescript-eslint'
import { noForeignWrites } from './scripts/lint/no-foreign-writes.mjs'

const NAMED_EXPORTS = {
  selector: 'ExportDefaultDeclaration',
  message: 'Use named exports: a default export has no name to search for.'
}

/** Words that we once coined, and the terms to use in identifiers instead. Add each word that a renaming removes. */
const COINED_WORDS = {
  adopt: 'import',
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
  const capitalized = word[0].toUpperCase() + word.slice(1)
  const pattern = `(^|_)${word}s?(?![a-z])|${capitalized}s?(?![a-z])|(^|_)${word.toUpperCase()}S?(?![A-Z])`
  return {
    selector: `:matches(${DECLARED_NAMES})[name=/${pattern}/]`,
    message: `Use the term of the field, ${term}, instead of '${word}' (see the glossary in CONTRIBUTING.md).`
  }
})

/** A condition around `skip` hides a test on exactly the machines on which it is not noticed. */
const NO_SKIPS = ['describe', 'it', 'test'].flatMap((object) =>
  ['skip', 'only', 'todo'].map((property) => ({
    object,
    property,
    message: 'Do not skip tests. Declare prerequisites with needs() (see CONTRIBUTING.md).'
  }))
)

export default tseslint.config(
  { ignores: ['**/dist/**', '**/node_modules/**', '**/fixtures/**', '.quickstart/**'] },
  ...tseslint.configs.recommendedTypeChecked,
  {
    languageOptions: { parserOptions: { project: 'tsconfig.lint.json', tsconfigRootDir: import.meta.dirname } },
    rules: {
      '@typescript-eslint/consistent-type-imports': ['error', { fixStyle: 'separate-type-imports' }],
      '@typescript-eslint/explicit-module-boundary-types': 'error',
      '@typescript-eslint/no-explicit-any': 'error',
      '@typescript-eslint/no-floating-promises': 'error',
      '@typescript-eslint/no-non-null-assertion': 'error',
      '@typescript-eslint/switch-exhaustiveness-check': ['error', { considerDefaultExhaustiveForUnions: true }],
      '@typescript-eslint/no-unused-vars': ['error', { argsIgnorePattern: '^_', varsIgnorePattern: '^_' }],
      // A method that must return a promise by its interface may have nothing to wait for.
      '@typescript-eslint/require-await': 'off',
      '@typescript-eslint/restrict-template-expressions': [
        'error',
        { allowNumber: true, allowBoolean: true, allowAny: false }
      ],
      'no-console': 'error',
      'no-restricted-properties': ['error', ...NO_SKIPS],
      'no-restricted-syntax': ['error', NAMED_EXPORTS, ...NO_COINED_WORDS]
    }
  },
  {
    files: ['packages/*/src/**'],
    plugins: { local: { rules: { 'no-foreign-writes': noForeignWrites } } },
    rules: {
      'local/no-foreign-writes': 'error',
      // What is published runs on Node 22 as well.
      'no-restricted-globals': ['error', 'AsyncDisposableStack', 'DisposableStack']
    }
  },
  {
    files: ['packages/console/src/**'],
    languageOptions: { parserOptions: { project: 'packages/console/tsconfig.json' } },
    // Signals and elements of the page are there to be assigned to.
    rules: { 'local/no-foreign-writes': 'off' }
  },
  {
    // Functions that return a text.
    files: ['packages/console/src/texts/en.ts'],
    rules: { '@typescript-eslint/explicit-module-boundary-types': 'off' }
  },
  {
    // Configuration files of tools: the tools ask for a default export.
    files: ['*.config.mjs', 'scripts/{jest,lint}/*.{mjs,cjs}', '.dependency-cruiser.mjs', 'scripts/bootstrap.mjs'],
    ...tseslint.configs.disableTypeChecked,
    rules: {
      ...tseslint.configs.disableTypeChecked.rules,
      'no-restricted-syntax': 'off',
      '@typescript-eslint/explicit-module-boundary-types': 'off'
    }
  },
  {
    // oclif and Jest find what they load by its default export or call shape; tests and scripts print.
    files: ['**/test/**', '**/test-suites/**', 'e2e/**', 'bench/**', 'scripts/**'],
    rules: {
      'no-console': 'off',
      // An assertion has just shown that the value is there.
      '@typescript-eslint/no-non-null-assertion': 'off',
      '@typescript-eslint/no-unsafe-assignment': 'off',
      '@typescript-eslint/no-unsafe-member-access': 'off',
      '@typescript-eslint/no-unsafe-argument': 'off',
      '@typescript-eslint/no-unsafe-call': 'off',
      '@typescript-eslint/no-unsafe-return': 'off',
      // Functions that a helper hands out together are taken apart by their users; none of them is a method.
      '@typescript-eslint/unbound-method': 'off'
    }
  }
)
