import type { AcceptedPins } from '../../src/content/replicas/index.ts'

/** Records nothing, so that every pin counts as stored. */
export const NO_ACCEPTED: Pick<AcceptedPins, 'accept'> = { accept: (_cid, write) => write() }
