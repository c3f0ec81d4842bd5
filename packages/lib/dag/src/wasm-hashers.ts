/** The part of `hash-wasm` that is used. Importing this module on demand keeps its other functions out of bundles. */
export { createBLAKE2b, createBLAKE3 } from 'hash-wasm'
