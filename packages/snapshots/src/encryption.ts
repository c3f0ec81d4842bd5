/** Keys and edits. This module loads the ciphers, so import it only where it is used. */
export { createKeyFile, readKeyFile } from './format/key-file.ts'
export type { KeyFile } from './format/key-file.ts'
export { editEncrypted } from './run/edit.ts'
export { trustKeys } from './run/recipients.ts'
