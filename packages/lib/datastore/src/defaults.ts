/** Bytes of uncompressed blocks in LevelDB's cache. Reads of a larger working set go to the page cache. */
export const DEFAULT_CACHE_SIZE = 32 * 1024 * 1024

/** Log size in bytes at which LevelDB writes a table. A larger one is faster, and takes up to twice that memory. */
export const DEFAULT_WRITE_BUFFER_SIZE = 8 * 1024 * 1024

/**
 * Files that LevelDB keeps open and maps into memory: 64 tables of 2 MiB, the fewest that it accepts. With its default
 * of 1000, up to 65 MiB more were resident after reads from a store of a million pins, and the reads took the same
 * time.
 */
export const MAX_OPEN_FILES = 74

/** Reads of up to this many keys are synchronous: all keys of one group of changes under load. */
export const SMALL_READ = 32

/** One of this many reads is asynchronous, so that other tasks get a turn after some 10 ms. */
export const SYNC_READS_IN_A_ROW = 128

/** Maximum number of entries in a chunk of a listing. */
export const CHUNK_ENTRIES = 1000

/**
 * Entries in the first chunk; later ones double in size. A page rarely needs much more, and its first line comes
 * sooner.
 */
export const FIRST_CHUNK_ENTRIES = 100

/** Bytes after which a chunk ends, even with fewer entries. */
export const CHUNK_BYTES = 256 * 1024

/** Milliseconds between a failed write and the attempt to reopen the store. */
export const DEFAULT_REOPEN_DELAY = 1000

/** Free disk space in bytes that reopening the store requires. */
export const MIN_FREE_BYTES = 16 * 1024 * 1024

/** Bytes of discarded iterators and batches that trigger a garbage collection: once in some 200 listings. */
export const MAX_NATIVE_GARBAGE = 16 * 1024 * 1024

/** Memory of a classic-level iterator in bytes, and for each entry that it reads at once. */
export const ITERATOR_BYTES = 512
export const ENTRY_BYTES = 64

/** Bytes of tables from which a store can be opened before all of them are verified. */
export const DEFAULT_MIN_DEFERRED_SIZE: number = 1024 ** 3
