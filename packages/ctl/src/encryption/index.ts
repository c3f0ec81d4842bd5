/** Import this module dynamically, so that commands load the age library only when they use it. */
export { decrypt } from './cipher.ts'
export { editEncrypted } from './edit.ts'
export { createKeyFile, readKeyFile, requireKeyFile } from './key-file.ts'
export { sortKey } from './pages.ts'
export type { Row } from './pages.ts'
export { EncryptedDirectory } from './read-directory.ts'
export { trustKeys } from './recipients.ts'
export { encryptedSource } from './source.ts'
