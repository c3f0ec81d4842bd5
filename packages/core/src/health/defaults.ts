/** Free bytes on the disk of the datastore below which it counts as nearly full. */
export const MIN_FREE_DISK: number = 1024 ** 3
