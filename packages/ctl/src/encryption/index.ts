/** Import this module dynamically, so that commands load the age library only when they use it. */
export { decrypt } from './cipher.ts'
export { createKeyFile, readKeyFile, requireKeyFile } from './key-file.ts'
export { EncryptedPath } from './read-directory.ts'
export { confirmRecipient, forgetRecipient, trustKeys } from './recipients.ts'
export { encryptedSource } from './source.ts'
