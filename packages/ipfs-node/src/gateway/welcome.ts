import { STYLE } from './listing.ts'

/** Page for browsers that open the gateway without a path. */
export const WELCOME = `<!DOCTYPE html><html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>IPFS gateway</title><style>${STYLE}</style></head><body><h1>IPFS gateway</h1>
<p>This gateway serves content by its CID. To retrieve content, open <code>/ipfs/CID</code>, or
<code>/ipfs/CID/path/to/file</code> for a file in a directory.</p></body></html>
`
