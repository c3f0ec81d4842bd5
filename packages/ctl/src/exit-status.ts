/** Exit statuses of the program. `README.md` lists them for users. */
export const EXIT = {
  /** Wrong command line, no connection, a frozen peer, or an incomplete response. */
  failed: 1,
  /** The peer returned an error, some of several changes failed, or content is not available. */
  refused: 2,
  /** A snapshot or an edit was refused, because its input is empty, has collapsed, or is unreadable. */
  unreadable: 4,
  /** A snapshot or a restore has saved everything except what it reported. */
  incomplete: 5,
  /** A time limit has passed: the number of ETIME. */
  timedOut: 62,
  /** Ctrl-C, as shells report it: 128 and the number of SIGINT. */
  interrupted: 130,
  /** The output is a closed pipe. Shells report Go programs in this way: 128 and the number of SIGPIPE. */
  brokenPipe: 141
} as const
