/** Entry point of the bundle that a page of the tests loads. */
export { createVerifiedFetch } from '@helia/verified-fetch'
