// Replaces `@jest/globals`, which works only with Jest's own loader. runtime.mjs provides the values for each test file.
export const { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, jest, test } =
  globalThis[Symbol.for('@jest/globals')]
