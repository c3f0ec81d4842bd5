import { endpointsPage } from '../endpoints-page.ts'

/** Generates the pages that are too long to keep in the repository. Only the site has them. */
export async function siteOnlyPages(): Promise<Map<string, string>> {
  return new Map([['docs/reference/rest-endpoints.md', await endpointsPage()]])
}
