import type { Bucket, GetOptions } from '../../src/bucket/interface.ts'
import { BucketError } from '../../src/errors.ts'

/** Records every state that a crash could leave. The tests named `s3` use real services. */
export class MemoryBucket implements Bucket {
  readonly endpoint = ''
  url = 's3://test/node'
  readonly objects: Map<string, Buffer>
  readonly history: Map<string, Buffer>[] = []
  isDown = false

  constructor(objects = new Map<string, Buffer>()) {
    this.objects = objects
  }

  async get(name: string, { offset = 0, length }: GetOptions): Promise<Buffer | undefined> {
    return this.#reach()
      .get(name)
      ?.subarray(offset, offset + length)
  }

  async put(name: string, bytes: Uint8Array): Promise<boolean> {
    this.#reach().set(name, Buffer.from(bytes))
    if (name !== 'owner' && name !== 'format') this.history.push(new Map(this.objects))
    return true
  }

  async delete(name: string): Promise<void> {
    this.#reach().delete(name)
    this.history.push(new Map(this.objects))
  }

  async *list(): AsyncGenerator<string> {
    yield* this.#reach().keys()
  }

  async prune(): Promise<void> {}

  close(): void {}

  #reach(): Map<string, Buffer> {
    if (this.isDown) throw new BucketError('unavailable', `the service in ${this.url} is down`)
    return this.objects
  }
}

export function leaseOf({ objects }: MemoryBucket): string | undefined {
  return objects.get('owner')?.toString().split(' ')[2]
}
