/** Error with an HTTP status. Its message is the body of the response. */
export class GatewayError extends Error {
  override readonly name = 'GatewayError'
  readonly status: number
  /** Headers of the response, such as `Retry-After`. */
  readonly headers: Readonly<Record<string, string>>

  constructor(status: number, message: string, options: ErrorOptions & { headers?: Record<string, string> } = {}) {
    super(message, options)
    this.status = status
    this.headers = options.headers ?? {}
  }
}

/** The operator does not publish the content. To a client, that is the same as content that is not stored. */
export class NotServedError extends GatewayError {
  constructor(problem: string) {
    super(404, `${problem}: this gateway serves only pinned content`)
  }
}
