import { getSystemErrorMap } from 'node:util'

const DESCRIPTIONS = new Map(getSystemErrorMap().values())

/** Creates an error like that of a failed system call, such as `ENOENT`. */
export function systemError(code: string, subject: string): NodeJS.ErrnoException {
  return Object.assign(new Error(`${code}: ${DESCRIPTIONS.get(code)}, ${subject}`), { code })
}
