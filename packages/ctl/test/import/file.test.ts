import { Readable } from 'node:stream'
import { streamUserText } from '@ipfs-cluster/runtime'
import { expect, it } from '@jest/globals'
import { listFile } from '../../src/import/sources/file.ts'

const A = 'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn'
const B = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'

/** Lists a file that arrives byte by byte. */
function list(content: string | Buffer): Promise<string[]> {
  const chunks = Readable.from([...Buffer.from(content)].map((byte) => Buffer.of(byte)))
  return Array.fromAsync(listFile(streamUserText({ name: 'pins.txt', chunks })), (entry) =>
    entry instanceof Error ? entry.message : `${String(entry.cid)} ${entry.mode} ${entry.name}`.trim()
  )
}

const lines = (...objects: object[]): string => objects.map((each) => JSON.stringify(each)).join('\n')
const WINDOWS = `\uFEFF${A} é.png\r\n${B}\r\n`
const NAMED = [`${A} recursive é.png`, `${B} recursive`]
const MODES = [`${A} recursive a b`, `${B} direct`]

it.each<[string, string | Buffer, string[]]>([
  ['names and comments', `# pins\n\n${A}\té.png\n${B}`, NAMED],
  ['a BOM and CRLF', WINDOWS, NAMED],
  ['UTF-16LE', Buffer.from(WINDOWS, 'utf16le'), NAMED],
  ['UTF-16BE', Buffer.from(WINDOWS, 'utf16le').swap16(), NAMED],
  ['CR line ends', `${A} é.png\r${B}\r`, NAMED],
  ['no-break spaces', `${A}\u00a0recursive\u00a0a\u00a0b\n${B}\u00a0direct`, MODES],
  ['an ambiguous name after a mode', `${A} direct 12 | pinned`, [`${A} direct 12 | pinned`]],
  ['paths', `/ipfs/${A} é.png\nipfs://${B}/`, NAMED],
  ['gateway URLs', `https://ipfs.io/ipfs/${A} é.png\nhttps://${B}.ipfs.dweb.link/`, NAMED],
  ['ipfs pin ls --names', `${A} recursive a b\n${A} indirect\n${B} direct \n${B} indirect through ${A}`, MODES],
  [
    'ipfs pin ls --enc=json',
    lines({ Keys: { [A]: { Type: 'recursive', Name: 'a b' }, [B]: { Type: 'direct' }, x: { Type: 'indirect' } } }),
    MODES
  ],
  [
    'ipfs pin ls --enc=json --stream',
    lines({ Cid: A, Name: 'a b', Type: 'recursive' }, { Cid: B, Type: 'direct' }, { Cid: B, Type: 'indirect' }),
    MODES
  ],
  [
    'indented objects',
    [{ cid: A, name: 'a b', metadata: { '"}': '{{' } }, { Keys: { [B]: { Type: 'direct' } } }]
      .map((each) => JSON.stringify(each, null, 2))
      .join('\n'),
    MODES
  ],
  ['ipfs pin ls --enc=json without pins', '{}', []],
  ['ipfs pin remote ls', `${A}\tpinned\té.png\n${B}\tqueued\t\n`, NAMED],
  [
    'ipfs pin remote ls --enc=json',
    lines({ Status: 'pinned', Cid: A, Name: 'é.png' }, { Status: 'failed', Cid: B, Name: '' }),
    NAMED
  ],
  ['pin objects', lines({ cid: A, name: 'a b' }, { cid: B, mode: 'direct', max_depth: 0, newer: 1 }), MODES]
])('reads %s', async (_name, content, expected) => {
  expect(await list(content)).toEqual(expected)
})

it.each<[string, string | Buffer, string]>([
  ['ipfs add', `added ${A} site/index.html`, 'add -Q'],
  ['ipfs add --enc=json', lines({ Name: 'a', Hash: A, Size: '4' }), 'not a pin'],
  ['a list in Keys', lines({ Keys: [A] }), 'not a pin'],
  ['ipfs ls', `${A} 1234 index.html`, 'several columns'],
  ['ipfs ls of a file', `${A} 262144`, 'several columns'],
  ['ipfs ls with a directory', `${A} - images/`, 'several columns'],
  ['ipfs ls --headers', `Hash Size Name\n${A} 1234`, 'invalid CID "Hash"'],
  ['ipfs refs --edges', `${A} -> ${B}`, 'several columns'],
  ['ipfs pin verify --verbose', `${A} ok`, 'several columns'],
  ['ipfs pin remote ls with an escaped name', `${A}\tpinned\ta\\nb`, '--enc=json'],
  ['ipfs pin remote ls with expanded tabs', `${A} pinned logo.png`, 'several columns'],
  ['ipfs-cluster-ctl pin ls', `${A} |  | PIN | Repl. Factor: -1 | Allocations: [everywhere] | Direct`, '--enc csv'],
  ['ipfs-cluster-ctl status', `${A} | logo:\n    > peer0 : PINNED`, '--enc csv'],
  ['ipfs-cluster-ctl status without a name', `${A}:\n    > peer0 : PINNED`, '--enc csv'],
  ['a status object', lines({ cid: A, name: '', peer_map: {} }), 'not a pin'],
  ['an added file', lines({ cid: A, name: 'site/a', size: 4 }), 'not a pin'],
  ['a status of a pinning service', lines({ requestid: '1', pin: { cid: A } }), 'not a pin'],
  ['an unknown mode', lines({ cid: A, mode: 'indirect' }), 'invalid mode'],
  ['an unknown type', lines({ Cid: A, Type: 'all' }), 'invalid Type'],
  ['a truncated indented object', JSON.stringify({ cid: A }, null, 2).slice(0, -1), 'JSON'],
  ['a JSON array', JSON.stringify([{ cid: A }]), 'jq -c'],
  ['CSV without the column cid', `hash,name\n${A},a`, 'a column named "cid"'],
  ['CSV with quotes', `"${A}","a, b"`, 'CSV'],
  ['CSV with semicolons', `${A}; a`, 'CSV'],
  ['a third column', `${A}\tlogo.png\t12`, 'a tab'],
  ['aligned columns', `${A}  logo.png  12 kB`, 'several columns'],
  ['a mode after the name', `${A} logo.png direct`, 'several columns'],
  ['a mode in capitals', `${A} Indirect`, 'several columns'],
  ['a comment after the CID', `${A} # old`, 'several columns'],
  ['two CIDs on a line', `${A} ${B}`, 'several columns'],
  ['Latin-1', Buffer.from(`${A} é`, 'latin1'), 'line 1 of pins.txt is not valid UTF-8'],
  ['UTF-16 without a BOM', Buffer.from(A, 'utf16le'), 'line 1 of pins.txt contains NUL'],
  ['a path below a CID', `https://ipfs.io/ipfs/${A}/a.png`, 'invalid CID'],
  ['a path on a subdomain gateway', `https://${B}.ipfs.dweb.link/ipfs/${A}`, 'invalid CID']
])('refuses %s', async (_name, content, message) => {
  await expect(list(content)).rejects.toThrow(message)
})

it('continues after an invalid line that is not the first', async () => {
  expect(await list(`${A} é.png\n${A} 12 a\n${B}`)).toEqual([NAMED[0], expect.stringContaining('line 2: '), NAMED[1]])
})
