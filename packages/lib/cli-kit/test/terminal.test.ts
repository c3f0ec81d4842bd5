import { Readable } from 'node:stream'
import { escapeControls } from '@ipfs-cluster/api'
import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import { bool, ExitError, GoCommand, int, LiveLine, runProgram, string } from '../src/index.ts'
import type { Program } from '../src/index.ts'

const EVIL = 'a\u001b]52;c;ZXZpbA==\u0007\u009b2J\r\u001b[K\u001b[31m\u202e'
const CLEAN = 'a\uFFFD]52;c;ZXZpbA==\uFFFD\uFFFD2J\uFFFD\uFFFD[K\uFFFD[31m\uFFFD'

beforeEach(() => void jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate', 'queueMicrotask'] }))
afterEach(() => void jest.useRealTimers())

class Echo extends GoCommand {
  static override flags = {
    takes: int({ default: 1000 }),
    quiet: bool({ char: 'q' }),
    quieter: bool({ char: 'Q' }),
    enc: string({})
  }

  async run(): Promise<void> {
    const { stdout, stderr } = this.context
    stdout.write(EVIL)
    // Byte by byte, which splits the C1 control character.
    for (const byte of Buffer.from(EVIL)) stdout.writeBytes?.(Uint8Array.of(byte))
    new LiveLine(stderr).show(() => EVIL)
    jest.advanceTimersByTime(this.input(Echo).flags.takes)
    throw new ExitError(EVIL)
  }
}

const program: Program = {
  bin: 'echo',
  version: '1',
  summary: '',
  description: '',
  globals: {},
  commands: [{ name: 'echo', load: async () => Echo }],
  exits: { noCommand: 0, unknownCommand: 'message' }
}

async function output(isTTY: boolean, env = {}, flags: readonly string[] = []): Promise<string> {
  const chunks: Uint8Array[] = []
  const sink = {
    isTTY,
    write: (text: string) => chunks.push(Buffer.from(text)),
    writeBytes: (bytes: Uint8Array) => chunks.push(bytes)
  }
  await runProgram(program, ['echo', ...flags], { env, stdin: Readable.from([]), stdout: sink, stderr: sink })
  return Buffer.concat(chunks).toString()
}

it('sanitizes text, bytes, progress and errors on a terminal, but not the control sequences of the program', async () => {
  expect(await output(true)).toBe(`${CLEAN}${CLEAN}\r\u001b[K${escapeControls(EVIL)}${CLEAN}\n`)
})

it('passes every byte to a pipe, except in the error message', async () => {
  expect(await output(false)).toBe(`${EVIL}${EVIL}${CLEAN}\n`)
})

it('shows no progress on a dumb terminal', async () => {
  expect(await output(true, { TERM: 'dumb' })).toBe(`${CLEAN}${CLEAN}${CLEAN}\n`)
})

it.each(['--takes=999', '-q', '-Q', '--enc=json'])('shows no progress with %s', async (flag) => {
  expect(await output(true, {}, [flag])).toBe(`${CLEAN}${CLEAN}${CLEAN}\n`)
})

it('keeps the progress on one line of a narrow terminal', () => {
  const written: string[] = []
  new LiveLine({ isTTY: true, columns: 8, write: (text) => written.push(text) }).show(() => 'ab写真写真')
  expect(written.at(-1)).toBe('ab写真')
})
