import { VERSION } from '@ipfs-cluster/api'

const STYLE = `body{font:15px/1.5 system-ui,sans-serif;margin:2rem auto;max-width:45rem;padding:0 1rem;color:#222;background:#fff}
dt{margin-top:.5rem}@media(prefers-color-scheme:dark){body{color:#ddd;background:#1b1b1b}a{color:#8ab4f8}}`

const LINKS: readonly (readonly [path: string, description: string])[] = [
  ['id', 'this peer and its IPFS node'],
  ['peers', 'all peers of the cluster'],
  ['allocations', 'the pinset, with the peers of each pin'],
  ['pins', 'the status of each pin on each peer'],
  ['health/alerts', 'recent alerts'],
  ['openapi.json', 'all routes, in OpenAPI 3.1']
]

/** Page for browsers at `/`. Programs get the 404 of the Go release. */
export function welcomePage({ hasConsole }: { hasConsole: boolean }): string {
  const start = hasConsole ? '<p>To manage the cluster, open the <a href="console/">web console</a>.</p>' : ''
  return `<!DOCTYPE html><html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>IPFS Cluster</title><style>${STYLE}</style></head><body><h1>IPFS Cluster</h1>${start}
<p>This is the REST API of a peer, version ${VERSION}, for programs such as <code>ipfs-cluster-ctl</code>. You can
also open these endpoints in a browser:</p><dl>
${LINKS.map(([path, description]) => `<dt><a href="${path}">/${path}</a></dt><dd>${description}</dd>`).join('\n')}
</dl></body></html>
`
}
