import { formatByteSize, LIMITS } from '@ipfs-cluster/api'
import type { LimitName } from '@ipfs-cluster/api'

/** What users need to know about a limit, besides its value. */
export interface LimitRow {
  readonly input: string
  /** @default bytes */
  readonly unit?: string
  /** HTTP status of the refusal. Absent if a program refuses the input without a request. */
  readonly status?: number
  /** The flags or options that supply the input, or that raise the limit. */
  readonly source: string
}

const LABELS = '`--name`, `--metadata`'

/** The rows of the reference, in their order. */
export const LIMIT_ROWS: Readonly<Record<LimitName, LimitRow>> = {
  pinLabels: {
    input: 'Name, metadata and origins of a pin, together',
    status: 413,
    source: `${LABELS}, \`--origins\``
  },
  allocations: { input: 'Allocations of a pin', unit: 'peers', status: 413, source: '`--rmax`' },
  userLabels: {
    input: 'Name, metadata and origins from the role `user`, as JSON plus 64 bytes for each entry',
    status: 400,
    source: `${LABELS}, \`--origins\``
  },
  versionLabels: { input: 'Name, metadata and origins of a version of an alias, as JSON', status: 400, source: LABELS },
  serviceName: { input: 'Name in the Pinning Service API', unit: 'characters', status: 400, source: '`name`' },
  requestHeaders: {
    input: 'URL and headers of an API request. The URL holds the options of `pin add` and `add`',
    status: 431,
    source: 'Raise [`max_header_bytes`](configuration.md#apirestapi). The limit is that value plus 4,096'
  },
  requestBody: { input: 'JSON body of a request', status: 400, source: '`pin set`, Pinning Service API' },
  batchLine: { input: 'Line of a batch', status: 400, source: '`POST /pins/batch`, `pin import`' },
  listLine: { input: 'Line of a list of pins', unit: 'characters', source: '`pin add -`, `pin set -`, `pin rm -`' },
  importedPin: { input: 'Pin in an exported pinset', unit: 'characters', source: '`state import`' },
  listedPin: {
    input: 'Row of CSV, or pin in the listing of another cluster or of Kubo',
    unit: 'characters',
    source: '`pin import --from`'
  },
  totalGroups: { input: 'Groups of a total', unit: 'values', status: 413, source: '`pin ls --by`' },
  proxyArguments: {
    input: 'Arguments in the body of a request to the IPFS proxy, and roots of an import',
    unit: 'entries',
    status: 413,
    source: '`ipfs pin add < list`, `ipfs dag import`'
  },
  queriedBlocks: { input: 'Query for missing blocks', unit: 'CIDs', status: 400, source: '`POST /add/missing`' },
  uploadPath: {
    input: 'Path of a file in an upload. Names and the depth of directories have no other limit',
    status: 413,
    source: '`filename` of the part'
  },
  partHeaders: { input: 'Headers of a file in an upload', status: 413, source: '`filename` and `Abspath` of the part' },
  symlinkTarget: { input: 'Target of a symbolic link in an upload', status: 413, source: 'Body of the part' },
  sourcePath: { input: 'Path below a directory that you add', source: '`add -r`' },
  editPath: {
    input: 'Path of an edit of an alias',
    unit: 'characters',
    status: 400,
    source: '`alias put`, `alias mv`'
  },
  editDepth: { input: 'Depth of that path', unit: 'names', status: 400, source: '`alias put`, `alias mv`' },
  editName: { input: 'Each name in that path', status: 400, source: '`alias put`, `alias mv`' },
  nesting: {
    input: 'Nesting of lists and maps in a JSON or CBOR block',
    unit: 'levels',
    status: 413,
    source: '`ipfs dag put`, `add --format car`'
  },
  block: {
    input: 'Block that you store in the embedded IPFS node',
    status: 413,
    source: '`ipfs block put`, `ipfs dag put`, `ipfs dag import`. Raise it with `--allow-big-block`'
  },
  bigBlock: { input: 'Block with `--allow-big-block`', status: 413, source: '`ipfs block put`, `ipfs dag put`' },
  userBlock: {
    input: 'Block with `--allow-big-block` from the role `user`',
    status: 413,
    source: '`ipfs block put`, `ipfs dag put`'
  },
  carHeader: {
    input: 'Header of a CAR file, which lists its roots',
    status: 413,
    source: '`add --format car`, `ipfs dag import`'
  },
  carSection: {
    input: 'Block of a CAR file, with its CID. IPFS nodes exchange only blocks of up to 2 MiB',
    status: 413,
    source: '`add --format car`, `ipfs dag import --allow-big-block`'
  },
  digest: { input: 'Digest of a CID, and so the content of an inline CID', status: 400, source: '`pin add`' },
  selectedEntries: {
    input: 'Selection of a directory for a CAR',
    unit: 'entries',
    status: 400,
    source: '`entries` of `GET /content`'
  },
  userSegments: { input: 'Path that the role `user` pins', unit: 'segments', status: 400, source: '`pin add`' },
  policy: { input: 'Placement policy, as JSON', unit: 'characters', status: 400, source: '`policy set`' },
  plan: { input: 'Plan for rebalancing', status: 400, source: '`POST /rebalance`' },
  backupLine: { input: 'Entry of a backup', source: '`backup restore`' },
  tokenName: { input: 'Name of a token', unit: 'characters', status: 400, source: '`token add --name`' },
  denialReason: { input: 'Reason for a denial', unit: 'characters', status: 400, source: '`denylist add --reason`' },
  webhookUrl: { input: 'URL of a webhook', unit: 'characters', status: 400, source: '`webhook add`' },
  gatewayHeaders: { input: 'URL and headers of a request to the gateway', status: 431, source: 'The request' },
  gatewaySegments: { input: 'Path in a request to the gateway', unit: 'segments', status: 414, source: 'The URL' }
}

const HEADING = `# Input limits

<!-- Generated from packages/api/src/limits.ts and scripts/lib/limits-page.ts by npm run docs. Do not edit. -->

This reference lists the largest inputs that the programs accept. A larger input changes no pin, and the error message states the
limit. A limit is fixed unless the table names an option that raises it.

| Input | Limit | HTTP status | Flag, option or command |
| - | - | - | - |`

const NOTES = `
## Refusals in a stream

If a batch or an upload has already returned results, its status is 200. A batch then reports the refusal in the result of that line,
and continues. An upload reports it in the [trailer or the closing record](rest-api.md), and pins nothing. Garbage collection removes
the blocks that it has stored.

If a path is too long, a snapshot stores the other paths, and \`add\` exits with status 5.

The IPFS proxy relays the refusals of Kubo, which have the status 500. So do invalid options of \`add\`, as in the Go release.

## Pins above the limit

A pin can exceed the limit if a Go peer or an earlier version has stored it. You can read, export, import, restore and remove it, and
repair reallocates it. A change is refused only if it makes the pin larger, and \`pin update\` does not copy it to another CID. To make it smaller,
remove metadata with \`ipfs-cluster-ctl pin set --metadata KEY- CID\`.

The name of a placement policy, and the metadata that peers write for each other, do not count toward the limit.

## Other limits

See also [quotas](access.md#quotas), [rate limits](access.md#rate-limits), the limits on
[memory and connections](../concepts/security.md#limits-for-api-clients), and the [known limits](../limits.md) of the design.
`

/** The reference page of the limits on input. */
export function limitsPage(): string {
  const rows = Object.entries(LIMIT_ROWS).map(
    ([name, { input, unit, status = 'None', source }]) =>
      `| ${input} | ${amountOf(LIMITS[name as LimitName], unit)} | ${status} | ${source} |`
  )
  return [HEADING, ...rows, NOTES].join('\n')
}

function amountOf(value: number, unit?: string): string {
  const [, count, prefixed] = /^(\d+)(.iB)$/.exec(formatByteSize(value)) ?? []
  return unit === undefined && count !== undefined
    ? `${count} ${prefixed}`
    : `${value.toLocaleString('en-US')} ${unit ?? 'bytes'}`
}
