/** Import this module dynamically, so that a reader of plain content does not load the ciphers. */
export { decrypt } from '../format/cipher.ts'
export { openAgeFile } from './age-file.ts'
