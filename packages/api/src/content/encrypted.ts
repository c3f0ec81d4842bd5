/** The marks of encrypted content, which need no key (docs/dev/decisions/0056-client-side-encryption.md). */

/** First line of an age file (https://age-encryption.org/v1). */
export const AGE_VERSION_LINE = 'age-encryption.org/v1\n'

/** Entry of a directory that marks it as encrypted. */
export const MANIFEST_NAME = 'encrypted-manifest.age'

/** Names of the other entries of an encrypted directory. */
export const OBJECT_NAME = /^[0-9a-f]{32}$/
