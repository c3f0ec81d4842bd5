/** The markers that identify encrypted content without a key (docs/dev/spec/encryption.md). */

/** First line of an age file (https://age-encryption.org/v1). */
export const AGE_VERSION_LINE = 'age-encryption.org/v1\n'

/** Entry of a directory that marks it as encrypted. */
export const INDEX_NAME = 'encrypted-index.age'

/** Takes the place of the index in the directories of an earlier release (docs/dev/spec/encryption.md#9-older-formats). */
export const MANIFEST_NAME = 'encrypted-manifest.age'

/** Names of the page directories beside the index, and of the objects in them. */
export const OBJECT_NAME = /^[0-9a-f]{32}$/

/** Type of the first stanza in the age header of an index. Its argument is the encrypted size of the plaintext. */
export const SIZE_STANZA = 'ipfs-cluster-size'
