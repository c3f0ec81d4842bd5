// ctl-floor.ts PORT PATH: sends one request, parses the response and prints it. For Bun, which compiles it like ctl.

/** The part of Bun's API that is used here. */
interface BunRuntime {
  readonly stdout: object
  connect(options: object): Promise<unknown>
  write(file: object, text: string): Promise<number>
}

const { Bun } = globalThis as unknown as { Bun: BunRuntime }
const [port = '', path = ''] = process.argv.slice(2)

async function print(response: string): Promise<void> {
  await Bun.write(Bun.stdout, JSON.stringify(JSON.parse(response.slice(response.indexOf('\r\n\r\n')))))
  process.exit(0)
}

await Bun.connect({
  hostname: '127.0.0.1',
  port: Number(port),
  socket: {
    open: (socket: { write(text: string): void }) => socket.write(`GET ${path} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n`),
    data: (_socket: unknown, bytes: Uint8Array) => print(new TextDecoder().decode(bytes))
  }
})

export {}
