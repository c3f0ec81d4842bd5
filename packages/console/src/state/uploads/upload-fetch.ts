/**
 * Creates a `fetch` that reports the upload progress, which the browser's `fetch` does not. The response is buffered
 * completely.
 *
 * @param onSent - called with the number of bytes sent
 */
export function uploadFetch(onSent: (bytes: number) => void): typeof fetch {
  return (url, init = {}) =>
    new Promise((resolve, reject) => {
      const { method = 'GET', headers, body = null, signal } = init
      const request = new XMLHttpRequest()
      request.open(method, url instanceof Request ? url.url : url)
      for (const [name, value] of new Headers(headers)) request.setRequestHeader(name, value)
      request.setRequestHeader('x-requested-with', 'console')
      request.upload.onprogress = ({ loaded }) => onSent(loaded)
      request.onload = () => resolve(new Response(request.responseText || null, { status: request.status }))
      request.onerror = () => reject(new TypeError('the connection broke'))
      request.onabort = () => reject(new DOMException('cancelled', 'AbortError'))
      signal?.addEventListener('abort', () => request.abort())
      request.send(body instanceof Blob ? body : null)
    })
}
