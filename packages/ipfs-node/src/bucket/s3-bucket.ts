import { createHash } from 'node:crypto'
import { addAbortSignal } from 'node:stream'
import type { Readable } from 'node:stream'
import {
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client
} from '@aws-sdk/client-s3'
import type { S3ServiceException } from '@aws-sdk/client-s3'
import { abortable, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@libp2p/interface'
import { BucketError, codeOf } from '../errors.ts'
import type { BucketFault } from '../errors.ts'
import type { Bucket, GetOptions, S3Init } from './interface.ts'

/** Milliseconds for a request, apart from the transfer of its body. */
const TIMEOUT = 15_000
/** Lowest transfer rate that meets the deadline, in bytes per millisecond. */
const MIN_RATE = 200

/** A prefix in a bucket of Amazon S3 or a compatible service. */
export class S3Bucket implements Bucket {
  readonly url: string
  readonly endpoint: string
  readonly #client: S3Client
  readonly #bucket: string
  readonly #prefix: string

  constructor({ bucket, prefix, endpoint, region }: S3Init) {
    this.url = `s3://${bucket}/${prefix}`
    this.endpoint = endpoint ?? ''
    this.#bucket = bucket
    this.#prefix = `${prefix}/`
    this.#client = new S3Client({
      ...(endpoint && { endpoint, forcePathStyle: true }),
      region: region || process.env.AWS_REGION || 'us-east-1',
      // Not every service has the newer checksums. Uploads carry Content-MD5, and the store verifies what it reads.
      requestChecksumCalculation: 'WHEN_REQUIRED',
      responseChecksumValidation: 'WHEN_REQUIRED'
    })
  }

  async get(name: string, { offset = 0, length, signal }: GetOptions): Promise<Buffer | undefined> {
    const command = new GetObjectCommand({ ...this.#key(name), Range: `bytes=${offset}-${offset + length - 1}` })
    return this.#request(`read ${name}`, { length, signal }, async (abortSignal) => {
      try {
        const { Body } = await this.#client.send(command, { abortSignal })
        return await readAtMost(addAbortSignal(abortSignal, Body as Readable), length)
      } catch (err) {
        const { name: code } = err as Error
        if (code === 'NoSuchKey') return undefined
        if (code === 'InvalidRange') return Buffer.alloc(0)
        throw err
      }
    })
  }

  async put(name: string, bytes: Uint8Array, { signal }: AbortOptions = {}): Promise<void> {
    const md5 = createHash('md5').update(bytes).digest('base64')
    const command = new PutObjectCommand({ ...this.#key(name), Body: bytes, ContentMD5: md5 })
    await this.#request(`write ${name}`, { length: bytes.length, signal }, (abortSignal) =>
      this.#client.send(command, { abortSignal })
    )
  }

  async delete(name: string, options: AbortOptions = {}): Promise<void> {
    const command = new DeleteObjectCommand(this.#key(name))
    await this.#request(`delete ${name}`, options, (abortSignal) => this.#client.send(command, { abortSignal }))
  }

  async *list(options: AbortOptions = {}): AsyncGenerator<string> {
    const query = { Bucket: this.#bucket, Prefix: this.#prefix, Delimiter: '/' }
    let token: string | undefined
    do {
      const command = new ListObjectsV2Command({ ...query, ContinuationToken: token })
      const page = await this.#request('list objects', options, (abortSignal) =>
        this.#client.send(command, { abortSignal })
      )
      for (const { Key = '' } of page.Contents ?? []) yield Key.slice(this.#prefix.length)
      token = page.NextContinuationToken
    } while (token)
  }

  close(): void {
    this.#client.destroy()
  }

  #key(name: string): { Bucket: string; Key: string } {
    return { Bucket: this.#bucket, Key: this.#prefix + name }
  }

  async #request<T>(
    action: string,
    { length = 0, signal }: Partial<GetOptions>,
    send: (signal: AbortSignal) => Promise<T>
  ): Promise<T> {
    try {
      // Credential providers ignore the signal.
      return await withDeadline(TIMEOUT + length / MIN_RATE, signal, (end) => abortable(send(end), { signal: end }))
    } catch (err) {
      signal?.throwIfAborted()
      const error = err as S3Error
      const fault = faultOf(error)
      // The message of the service is left out, as it can quote credentials. Peers recognize an outage by the URL.
      throw new BucketError(fault, `cannot ${action} in ${this.url}: ${fault} (${codeOf(err) ?? error.name})`)
    }
  }
}

type S3Error = Error & Partial<Pick<S3ServiceException, '$metadata'>>

function faultOf(error: S3Error): BucketFault {
  // The SDK names these errors TimeoutError.
  if (['ECONNRESET', 'EPIPE'].includes(codeOf(error) ?? '')) return 'unavailable'
  const { name, message, $metadata } = error
  const status = $metadata?.httpStatusCode
  // There is no standard code for a full bucket. Garage responds with AccessDenied.
  if (status === 507 || /quota|StorageFull/i.test(name + message)) return 'full'
  if (status === 401 || status === 403 || /Credentials|Token|Authorization/.test(name)) return 'denied'
  return /Timeout|Abort|SlowDown/.test(name) ? 'slow' : 'unavailable'
}

async function readAtMost(body: AsyncIterable<Buffer>, limit: number): Promise<Buffer> {
  const chunks: Buffer[] = []
  let length = 0
  for await (const chunk of body) {
    chunks.push(chunk)
    length += chunk.length
    if (length > limit) break
  }
  return Buffer.concat(chunks, Math.min(length, limit))
}
