/** The format of a repo or a bucket prefix without a `format`, as the mains up to dc76407a wrote them. */
export const UNNUMBERED_FORMAT = 1
