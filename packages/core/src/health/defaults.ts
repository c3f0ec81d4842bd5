/** Free bytes on the disk of the datastore below which the disk counts as nearly full. */
export const MIN_FREE_DISK: number = 1024 ** 3
