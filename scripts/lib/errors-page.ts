import { ERRORS } from '@ipfs-cluster/api'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './project.ts'

const SOURCE = 'packages/api/src/errors.ts'

const HEADING = `# Errors

<!-- Generated from ${SOURCE} by npm run docs. Do not edit. -->

This reference explains each error code and how to fix the error. The codes are stable, and the TypeScript libraries
expose them as \`ClusterError.code\`. The accompanying error message describes the specific cause.

An error response has the code in the header \`X-Error-Code\`.
The statuses below are defaults. Endpoints that are new in this project return
[more specific statuses](rest-api.md#status-codes) for client errors.
`

/** The reference page of the error codes. @throws Error if a code has no docstring */
export function errorsPage(): string {
  const docstrings = readFileSync(join(root, SOURCE), 'utf8').matchAll(/\/\*\*((?:(?!\*\/)[^])*)\*\/\s*(ERR_\w+):/g)
  const meanings = new Map(docstrings.map(([, text = '', code]) => [code, text.replaceAll(/\n +\*? ?/g, ' ').trim()]))
  const sections = Object.entries(ERRORS)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([code, { status, next }]) => {
      const meaning = meanings.get(code)
      if (meaning === undefined) throw new Error(`${code} has no docstring: describe its meaning in ${SOURCE}`)
      return `## \`${code}\`\n\n${meaning}\n\n- Fix: ${next}\n${status === 0 ? '' : `- HTTP status: ${status}\n`}`
    })
  return [HEADING, ...sections].join('\n')
}
