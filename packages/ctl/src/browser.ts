import { spawn } from 'node:child_process'
import { mkdir } from 'node:fs/promises'
import { dirname } from 'node:path'
import { pathToFileURL } from 'node:url'
import { writeAtomically } from './write-file.ts'

/** Programs that open a URL in the browser of the user, by platform. */
const OPENERS: Readonly<Partial<Record<NodeJS.Platform, string>>> = { darwin: 'open', win32: 'explorer' }

/**
 * Tries to open a URL. Errors are ignored: without a browser, such as over SSH, the user can copy the printed address.
 */
export function openInBrowser(url: URL): void {
  const opener = spawn(OPENERS[process.platform] ?? 'xdg-open', [url.href], { stdio: 'ignore', detached: true })
  opener.on('error', () => {})
  opener.unref()
}

/**
 * Opens a URL that contains a secret. Every account can read the command line of a browser, so the browser gets a page
 * that redirects to the URL, and that only this account can read.
 *
 * @param page - the path at which that page is written
 */
export async function openPrivately(url: URL, page: string): Promise<void> {
  const html = `<!doctype html><meta http-equiv="refresh" content="0; url=${url.href.replaceAll('"', '%22')}">\n`
  await mkdir(dirname(page), { recursive: true, mode: 0o700 })
  await writeAtomically(page, ReadableStream.from([Buffer.from(html)]), { mode: 0o600 })
  openInBrowser(pathToFileURL(page))
}
