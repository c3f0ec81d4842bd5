import type { Cluster } from '@ipfs-cluster/core'
import { empty } from '../../reply/reply.ts'
import { route } from '../../routing/route.ts'
import type { Route, RouteDoc } from '../../routing/route.ts'
import { contentRoute } from '../routes/content.ts'
import { pageFile } from './page-file.ts'

const COMMON = {
  method: 'GET',
  // The page itself prompts for the credentials, and contains no data without them.
  access: 'public',
  isExtension: true,
  supportsHead: true
} as const satisfies Partial<RouteDoc>

const FILE = { status: 200, doc: 'The file', contentType: 'text/html' }

/**
 * Routes of the web console. They are not part of the API or of its OpenAPI document.
 *
 * @param directory - directory with the built console
 */
export function consoleRoutes(directory: string): readonly Route<Cluster>[] {
  return [
    // This route serves content to a form, because a browser streams a response to the disk only if it follows a link
    // or submits a form.
    {
      ...contentRoute,
      name: 'consoleContent',
      method: 'POST',
      path: `/console${contentRoute.path}`,
      supportsHead: false,
      hasFormToken: true
    },
    route<unknown>()({
      ...COMMON,
      name: 'console',
      path: '/console/',
      summary: 'Sends the page of the web console',
      responses: [FILE],
      errors: {},
      handle: (_context, _values, { raw }) => pageFile(directory, 'index.html', raw.headers)
    }),
    route<unknown>()({
      ...COMMON,
      name: 'consoleFile',
      path: '/console/{file}',
      summary: 'Sends a file of the web console',
      params: { file: { type: 'string', doc: 'Name of the file', read: String } },
      responses: [FILE],
      errors: { 404: 'There is no such file' },
      handle: (_context, { file }, { raw }) => pageFile(directory, file, raw.headers)
    }),
    route<unknown>()({
      ...COMMON,
      name: 'consoleRedirect',
      path: '/console',
      summary: 'Redirects to the web console',
      responses: [{ status: 307, doc: 'The page is at `console/`' }],
      errors: {},
      // The location is relative, so that it also works behind a reverse proxy that serves the API under a path.
      handle: () => ({ ...empty(307), headers: ['Location', 'console/'] })
    })
  ]
}
