import { GatewayError } from './errors.ts'
import type { GatewayFormat } from './interface.ts'

/** Media type and file name extension of each format, and whether browsers display it. */
export const FORMATS: Record<GatewayFormat, { type: string; extension: string; isInline?: true }> = {
  raw: { type: 'application/vnd.ipld.raw', extension: 'bin' },
  car: { type: 'application/vnd.ipld.car', extension: 'car' },
  'ipns-record': { type: 'application/vnd.ipfs.ipns-record', extension: 'ipns-record' },
  tar: { type: 'application/x-tar', extension: 'tar' },
  json: { type: 'application/json', extension: 'json', isInline: true },
  cbor: { type: 'application/cbor', extension: 'cbor' },
  'dag-json': { type: 'application/vnd.ipld.dag-json', extension: 'json', isInline: true },
  'dag-cbor': { type: 'application/vnd.ipld.dag-cbor', extension: 'cbor' }
}

const NAMES = Object.keys(FORMATS) as GatewayFormat[]

export interface Negotiated {
  format: GatewayFormat | undefined
  /** Parameters of the format's media type in `Accept`, such as `dups`. */
  parameters: ReadonlyMap<string, string>
  /** True if the client prefers HTML to all formats. */
  wantsHtml: boolean
}

/**
 * Chooses the format of a response.
 *
 * @param name - value of `?format=`, which overrides `Accept` unless it is unknown
 */
export function negotiate(name: string | null, accept = ''): Negotiated {
  const accepted = accept
    .toLowerCase()
    .split(',')
    .flatMap(parseMediaRange)
    .sort((a, b) => b.quality - a.quality)
  const format = NAMES.find((each) => each === name)
  const best = accepted.find((each) => format === undefined || each.format === format)
  return {
    format: format ?? best?.format,
    parameters: best?.parameters ?? new Map(),
    wantsHtml: best !== undefined && best.format === undefined
  }
}

/** @throws GatewayError if the value of `?format=` is unknown */
export function assertKnownFormat(name: string | null): void {
  if (name === null || name === '' || Object.hasOwn(FORMATS, name)) return
  throw new GatewayError(400, `unknown format ${JSON.stringify(name)}: choose one of ${NAMES.join(', ')}`)
}

/** True if UnixFS content is sent unchanged. Many HTTP clients ask for JSON by default, and a file may contain JSON. */
export function isWebFormat(format: GatewayFormat | undefined): boolean {
  return format === undefined || format === 'json' || format === 'cbor'
}

/** @returns an empty list unless the client accepts the type, and the type is HTML or a gateway format */
function parseMediaRange(text: string): (Omit<Negotiated, 'wantsHtml'> & { quality: number })[] {
  const [type, ...pairs] = text.split(';').map((part) => part.trim())
  const format = NAMES.find((each) => FORMATS[each].type === type)
  if (format === undefined && type !== 'text/html') return []
  const parameters = new Map(new URLSearchParams(pairs.join('&').replaceAll('"', '')))
  const quality = Number(parameters.get('q') ?? 1)
  return quality > 0 ? [{ format, parameters, quality }] : []
}
