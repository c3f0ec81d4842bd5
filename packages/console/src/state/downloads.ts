import { API, sessionToken } from './api.ts'
import { notify } from './notices.ts'

/**
 * Makes the browser save a file, or a directory as a tar archive. The browser streams it to the disk, and shows the
 * progress. Such a request cannot carry custom headers, and a URL would be logged, so the token travels in a form. An
 * error opens in a new tab.
 *
 * @param path - a CID, with a path below it
 * @param filename - name of the saved file, without `.tar`
 */
export function download(path: string, filename: string, isDirectory: boolean): void {
  const names = path.toWellFormed().split('/')
  // The browser would resolve `..` to another route, so such a path is refused.
  if (names.includes('..')) return notify('Cannot download this path, because it contains "..".', true)
  const query = new URLSearchParams(
    isDirectory
      ? { format: 'tar', filename: `${filename}.tar`, 'tar-root': filename.replace(/[/\\\0]|^\.+$/g, '_') }
      : { download: 'true', filename }
  )
  const target = `content/${names.map(encodeURIComponent).join('/')}?${query.toString()}`
  const token = sessionToken.value
  if (token === '') return void open(new URL(target, API), '_blank', 'noopener')
  const action = new URL(`console/${target}`, API).href
  const form = Object.assign(document.createElement('form'), { method: 'post', action, target: '_blank' })
  form.append(Object.assign(document.createElement('input'), { type: 'hidden', name: 'access_token', value: token }))
  document.body.append(form)
  form.submit()
  form.remove()
}
