/** Gives an empty value to each flag, variable and argument of a program that the Go release lacks. */
import { describe, expect, it } from '@jest/globals'
import type { FlagMap, GoFlag, Program } from '../../packages/lib/cli-kit/src/index.ts'
import { isGroup, walk } from '../../packages/lib/cli-kit/src/program.ts'
import type { RunHere } from '../../packages/lib/cli-kit/test-suites/replay/in-process.ts'

const BLANKS = ['', ' ', '\t\r\n']
const EMPTY_PARTS = { list: [',', 'a,', ',a', 'a, ,b'], key: ['=', '=a', ' =a'], pair: ['=', '=a', 'a=', 'a= '] }

export interface Sweep<G extends FlagMap> {
  readonly program: Program<G>
  /** Runs a command line where a missing refusal does no harm. */
  readonly run: RunHere
  /** The flags that declare a meaning of the empty value, such as `pin set --policy`. */
  readonly clearing: readonly string[]
}

export function describeEmptyValues<G extends FlagMap>({ program, run, clearing }: Sweep<G>): void {
  const leaves = [...walk(program.commands)].flatMap(([id, node]) => (isGroup(node) ? [] : [{ id, node }]))

  async function expectRefusal(argv: string[], subject: string, env: Record<string, string> = {}): Promise<void> {
    const refusal = expect.stringMatching(new RegExp(`^error : (?=.*${subject}).*(empty|invalid (boolean )?value)`))
    expect({ argv, env, ...(await run(argv, env)) }).toEqual({ argv, env, status: 1, stdout: '', stderr: refusal })
  }

  async function sweep(words: string[], flags: FlagMap, goFlags: readonly string[] = []): Promise<void> {
    for (const [name, flag] of Object.entries(flags).filter(([key]) => !goFlags.includes(key))) {
      // The parser cannot find the empty items of a list unless the flag declares its form.
      if (flag.type === 'option' && /commas|comma-separated|key=value/.test(flag.summary ?? ''))
        expect([name, flag.form]).toEqual([name, expect.any(String)])
      for (const value of emptyValuesOf(flag)) {
        await expectRefusal([...words, `--${name}=${value}`], `-${name}`)
        if (flag.env !== undefined) await expectRefusal(words, flag.env, { [flag.env]: value })
      }
    }
  }

  describe('an empty value', () => {
    it.each(leaves)('is refused by $id', async ({ id, node }) => {
      const { flags = {}, args, strict } = await node.load()
      const words = id.split(' ')
      await sweep(words, flags, node.goFlags)
      if (node.isAddition !== true) return
      for (let count = 0; count < Object.keys(args).length + (strict ? 0 : 1); count++)
        for (const blank of BLANKS)
          await expectRefusal([...words, ...Array<string>(count).fill('a'), blank], `argument ${count + 1}`)
    })

    it('is refused in the global options', () => sweep(leaves[0]!.id.split(' '), program.globals, program.goGlobals))

    it('clears a setting only where that is intended', async () => {
      const found = leaves.map(async ({ id, node }) =>
        Object.entries({ ...program.globals, ...(await node.load()).flags })
          .filter(([, { empty }]) => empty !== undefined)
          .map(([name]) => `${id} --${name}`)
      )
      expect((await Promise.all(found)).flat()).toEqual(clearing)
    })
  })
}

function emptyValuesOf({ empty, form }: GoFlag): string[] {
  return [...BLANKS.filter((text) => text !== '' || empty === undefined), ...(form ? EMPTY_PARTS[form] : [])]
}
