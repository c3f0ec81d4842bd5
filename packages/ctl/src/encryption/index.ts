/** Import this module dynamically, so that commands load the age library only when they use it. */
export { decrypt, encrypt } from './cipher.ts'
export { createKeyFile, hasKeyFile, readKeyFile } from './key-file.ts'
export { openPlaintext } from './plaintext.ts'
export { resolveRecipients, trustKeys } from './recipients.ts'
