import { createHash } from 'node:crypto'
import { addAbortSignal } from 'node:stream'
import type { Readable } from 'node:stream'
import {
  DeleteObjectCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
  ListObjectVersionsCommand,
  PutObjectCommand,
  S3Client
} from '@aws-sdk/client-s3'
import type { DeleteMarkerEntry, ListObjectVersionsRequest } from '@aws-sdk/client-s3'
import { abortable, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@libp2p/interface'
import { BucketError } from '../errors.ts'
import { bucketUrls } from './addressing.ts'
import type { Bucket, GetOptions, PruneOptions, S3Init } from './interface.ts'
import { ProxyAwareHandler } from './request-handler.ts'
import {
  adviceFor,
  errorCode,
  faultOf,
  isRejection,
  isWrongAddress,
  NOT_A_LISTING,
  statusOf,
  TRUNCATED_LISTING
} from './s3-errors.ts'
import { readAtMost, s3Failure, verifyResponses } from './s3-responses.ts'
import { NULL_VERSION, Versions } from './versions.ts'
import type { Version } from './versions.ts'

/** Milliseconds for a request, apart from the transfer of its body. */
const TIMEOUT = 15_000
/** Lowest transfer rate that meets the deadline, in bytes per millisecond. */
const MIN_RATE = 200

type Send<T> = (client: S3Client, options: { abortSignal: AbortSignal }) => Promise<T>

/** A prefix in a bucket of Amazon S3 or a compatible service. */
export class S3Bucket implements Bucket {
  readonly url: string
  readonly endpoint: string
  /** A client for each URL at which a custom endpoint may serve the bucket. */
  readonly #candidates = new Map<string, S3Client>()
  /** The client for the detected URL; undefined until a candidate has listed the bucket. */
  #client: S3Client | undefined
  readonly #versions: Versions
  readonly #bucket: string
  readonly #prefix: string

  /** @param log - receives warnings about versions that cannot be deleted */
  constructor({ bucket, prefix, endpoint, region }: S3Init, log: (message: string) => void) {
    this.url = `s3://${bucket}/${prefix}`
    this.endpoint = endpoint ?? ''
    this.#bucket = bucket
    this.#prefix = `${prefix}/`
    if (endpoint) {
      for (const url of bucketUrls(endpoint, bucket)) this.#candidates.set(url, createClient(region, url))
    } else {
      this.#client = createClient(region)
    }
    this.#versions = new Versions(
      {
        url: this.url,
        head: (...args) => this.#head(...args),
        delete: (...args) => this.#delete(...args),
        list: (...args) => this.#listVersions(...args)
      },
      log
    )
  }

  async get(name: string, { offset = 0, length, signal }: GetOptions): Promise<Buffer | undefined> {
    const command = new GetObjectCommand({ ...this.#key(name), Range: `bytes=${offset}-${offset + length - 1}` })
    return this.#request(`read ${name}`, { length, signal }, async (client, { abortSignal }) => {
      try {
        const { Body, VersionId, ContentRange, $metadata } = await client.send(command, { abortSignal })
        this.#versions.observe(VersionId)
        // A server may ignore the range, and send the whole object (RFC 9110, section 14.2).
        const start = $metadata.httpStatusCode === 200 && ContentRange === undefined ? offset : 0
        return (await readAtMost(addAbortSignal(abortSignal, Body as Readable), start + length)).subarray(start)
      } catch (err) {
        const { name: code } = err as Error
        if (code === 'NoSuchKey') return undefined
        if (code === 'InvalidRange') return Buffer.alloc(0)
        throw err
      }
    })
  }

  async put(name: string, bytes: Uint8Array, { signal }: AbortOptions = {}): Promise<boolean> {
    const input = { ...this.#key(name), Body: bytes, ContentMD5: createHash('md5').update(bytes).digest('base64') }
    const write = async (): Promise<void> => {
      await this.#request(`write ${name}`, { length: bytes.length, signal }, (client, abort) =>
        client.send(new PutObjectCommand(input), abort)
      )
    }
    return this.#versions.replace(name, write, { signal })
  }

  delete(name: string, options: AbortOptions = {}): Promise<void> {
    return this.#versions.delete(name, options)
  }

  prune(options: PruneOptions): Promise<void> {
    return this.#versions.prune(options)
  }

  async *list(options: AbortOptions = {}): AsyncGenerator<string> {
    let token: string | undefined
    do {
      const command = new ListObjectsV2Command({ ...this.#query(), ContinuationToken: token })
      const page = await this.#request('list objects', options, (client, abort) => client.send(command, abort))
      for (const { Key = '' } of page.Contents ?? []) yield Key.slice(this.#prefix.length)
      token = page.NextContinuationToken
      if (page.IsTruncated === true && !token) throw this.#truncated('list objects')
    } while (token)
  }

  close(): void {
    for (const client of [this.#client, ...this.#candidates.values()]) client?.destroy()
  }

  async #head(name: string, options: AbortOptions): Promise<string | undefined> {
    return this.#request(`read ${name}`, options, async (client, abort) => {
      try {
        return (await client.send(new HeadObjectCommand(this.#key(name)), abort)).VersionId || NULL_VERSION
      } catch (err) {
        if (statusOf(err) === 404) return undefined
        throw err
      }
    })
  }

  async #delete(name: string, id: string | undefined, options: AbortOptions): Promise<string | undefined> {
    return this.#request(`delete ${name}`, options, async (client, abort) => {
      try {
        const result = await client.send(new DeleteObjectCommand({ ...this.#key(name), VersionId: id }), abort)
        return result.DeleteMarker === true ? result.VersionId || NULL_VERSION : undefined
      } catch (err) {
        // A missing object counts as deleted. Amazon S3 reports success for it, but not every service does.
        if (['NoSuchKey', 'NoSuchVersion'].includes(errorCode(err))) return undefined
        throw err
      }
    })
  }

  async *#listVersions(start: string, options: AbortOptions): AsyncGenerator<Version> {
    const decode = ({ Key = '', VersionId, IsLatest }: DeleteMarkerEntry): Version => ({
      name: Key.slice(this.#prefix.length),
      id: VersionId || NULL_VERSION,
      // Only a version that is known to be noncurrent may be deleted.
      isLatest: IsLatest !== false
    })
    let position: Partial<ListObjectVersionsRequest> = {}
    do {
      const command = new ListObjectVersionsCommand({ ...this.#query(start), ...position })
      const page = await this.#request('list versions', options, (client, abort) => client.send(command, abort))
      for (const marker of page.DeleteMarkers ?? []) yield decode(marker)
      for (const each of page.Versions ?? [])
        yield { ...decode(each), content: { size: each.Size ?? 0, etag: each.ETag } }
      position = page.IsTruncated ? { KeyMarker: page.NextKeyMarker, VersionIdMarker: page.NextVersionIdMarker } : {}
      if (page.IsTruncated === true && !position.KeyMarker) throw this.#truncated('list versions')
    } while (position.KeyMarker)
  }

  #key(name: string): { Bucket: string; Key: string } {
    return { Bucket: this.#bucket, Key: this.#prefix + name }
  }

  /** The delimiter excludes the objects of a node whose prefix is below this one. */
  #query(start = ''): { Bucket: string; Prefix: string; Delimiter: string } {
    return { Bucket: this.#bucket, Prefix: this.#prefix + start, Delimiter: '/' }
  }

  async #request<T>(action: string, { length = 0, signal }: Partial<GetOptions>, send: Send<T>): Promise<T> {
    const client = (this.#client ??= await this.#findClient(signal))
    try {
      return await sendInTime(client, { length, signal }, send)
    } catch (err) {
      signal?.throwIfAborted()
      throw this.#failure(action, err, errorCode(err))
    }
  }

  /** Detects the addressing style. Only a listing proves it: a read at a wrong URL looks like a missing object. */
  async #findClient(signal: AbortSignal | undefined): Promise<S3Client> {
    const errors = new Map<string, unknown>()
    for (const [url, client] of this.#candidates) {
      try {
        const { Name = this.#bucket } = await sendInTime(client, { signal }, (_, abort) =>
          client.send(new ListObjectsV2Command({ ...this.#query(), MaxKeys: 1 }), abort)
        )
        // A service may take the path of a guessed URL for the name of another bucket, so the name is verified.
        if (errors.size > 0 && Name !== this.#bucket) throw s3Failure(NOT_A_LISTING)
        return client
      } catch (err) {
        signal?.throwIfAborted()
        errors.set(url, err)
        // A timeout ends the search, because each further one would delay the report of an outage.
        if (faultOf(err) === 'slow') break
      }
    }
    const all = [...errors.values()]
    const codes = [...errors].map(([url, err]) => `${errorCode(err)} at ${url}`).join(', ')
    throw this.#failure('list objects', all.find((err) => !isWrongAddress(err)) ?? all[0], codes)
  }

  /** A part of a listing must not pass for all of it, because the node would forget the other objects. */
  #truncated(action: string): BucketError {
    // The service would respond alike again, so this counts as a request that it does not implement.
    const cause = Object.assign(s3Failure(TRUNCATED_LISTING), { $metadata: { httpStatusCode: 501 } })
    return this.#failure(action, cause, TRUNCATED_LISTING)
  }

  #failure(action: string, cause: unknown, codes: string): BucketError {
    const fault = faultOf(cause)
    // Peers recognize an outage by the URL, so the message must include it.
    const message = `cannot ${action} in ${this.url}: ${fault} (${codes}). ${adviceFor(cause)}`
    return new BucketError(fault, message, isRejection(cause) ? errorCode(cause) : undefined)
  }
}

/** @param url - URL of the bucket. By default, the SDK derives the Amazon S3 URL */
function createClient(region: string | undefined, url?: string): S3Client {
  const client = new S3Client({
    requestHandler: new ProxyAwareHandler(),
    ...(url !== undefined && { endpointProvider: () => ({ url: new URL(url) }) }),
    region: region || process.env.AWS_REGION || 'us-east-1',
    // Not every service supports the newer checksums. Uploads carry Content-MD5, and the store verifies what it reads.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED'
  })
  return verifyResponses(client)
}

function sendInTime<T>(client: S3Client, { length = 0, signal }: Partial<GetOptions>, send: Send<T>): Promise<T> {
  // Credential providers ignore the signal, so `abortable` enforces the deadline.
  return withDeadline(TIMEOUT + length / MIN_RATE, signal, (abortSignal) =>
    abortable(send(client, { abortSignal }), { signal: abortSignal })
  )
}
