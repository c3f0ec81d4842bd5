import { temporaryDirectory } from './directory.ts'
import { Program } from './process.ts'

/** A headless browser that opens one page. */
export class Browser implements AsyncDisposable {
  readonly #profile = temporaryDirectory()
  readonly #program: Program

  /** @param names - addresses by host name; other names do not resolve */
  constructor(chromium: string, url: string, names: Readonly<Record<string, string>>) {
    const rules = Object.entries(names).map(([name, address]) => `MAP ${name} ${address}`)
    const isRoot = process.getuid?.() === 0
    this.#program = new Program(
      chromium,
      [
        '--headless',
        '--disable-gpu',
        '--disable-quic',
        '--no-first-run',
        '--disable-background-networking',
        '--disable-component-update',
        '--disable-sync',
        `--user-data-dir=${this.#profile.path}`,
        `--host-resolver-rules=${[...rules, 'MAP * ~NOTFOUND', 'EXCLUDE 127.0.0.1'].join(', ')}`,
        // The sandbox does not work for root.
        ...(isRoot ? ['--no-sandbox'] : []),
        '--remote-debugging-port=0',
        url
      ],
      // Chromium does not start with the library of faketime.
      { env: { HOME: this.#profile.path, LD_PRELOAD: '' } }
    )
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#program.stop('SIGKILL')
    this.#profile[Symbol.dispose]()
  }
}
