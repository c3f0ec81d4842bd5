/** Content for the comparison of the gateway with Kubo's. */
import { gzipSync, zstdCompressSync } from 'node:zlib'

/** The start of a file, with one character for each byte, followed by zeros. */
function binary(start: string): Buffer {
  return Buffer.concat([Buffer.from(start, 'latin1'), Buffer.alloc(300)])
}

const isoMedia = (brand: string): Buffer => binary(`\0\0\0\x18ftyp${brand}\0\0\0\0${brand}mif1`)
const matroska = (type: string): Buffer =>
  binary(`\x1aE\xdf\xa3\x9fB\x86\x81\x01B\x82${String.fromCharCode(0x80 + type.length)}${type}`)
const ogg = (codec: string): Buffer => binary(`OggS\0\x02${'\0'.repeat(20)}\x01\x1e${codec}`)
const SVG = '<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"><rect width="9" height="9"/></svg>'
const XML = '<?xml version="1.0" encoding="UTF-8"?>\n'

/** Files whose type must be detected from their bytes. */
export const FORMATS: Readonly<Record<string, string | Buffer>> = {
  png: binary('\x89PNG\r\n\x1a\n\0\0\0\rIHDR\0\0\0\x01\0\0\0\x01\x08\x06\0\0\0\x1f\x15\xc4\x89\0\0\0\nIDAT'),
  jpeg: binary('\xff\xd8\xff\xe0\0\x10JFIF'),
  gif: binary('GIF89a\x01\0\x01\0'),
  webp: binary('RIFF\x24\0\0\0WEBPVP8 '),
  avif: isoMedia('avif'),
  heic: isoMedia('heic'),
  jxl: binary('\0\0\0\x0cJXL \r\n\x87\n'),
  bmp: binary('BM\x3a\0\0\0\0\0\0\0\x36\0\0\0\x28\0\0\0\x01\0\0\0\x01\0\0\0\x01\0\x18\0'),
  ico: binary('\0\0\x01\0\x01\0\x10\x10\0\0\x01\0\x20\0\x68\x04\0\0\x16\0\0\0'),
  tiff: binary('II*\0\x08\0\0\0'),
  mp4: isoMedia('isom'),
  m4a: isoMedia('M4A '),
  mov: isoMedia('qt  '),
  webm: matroska('webm'),
  mkv: matroska('matroska'),
  avi: binary('RIFF\x24\0\0\0AVI LIST'),
  mp3: binary('\xff\xfb\x90\x64'),
  'mp3 with tags': binary('ID3\x03\0\0\0\0\0\x04\0\0\0\0\xff\xfb\x90\x64'),
  'mp3 with a cover': Buffer.concat([
    binary('ID3\x03\0\0\0\x01\0\0'),
    Buffer.alloc(16_094 - 10),
    binary('\xff\xfb\x90\x64')
  ]),
  flac: binary('fLaC\0\0\0\x22'),
  wav: binary('RIFF\x24\0\0\0WAVEfmt '),
  vorbis: ogg('\x01vorbis'),
  opus: ogg('OpusHead'),
  woff: binary('wOFF\0\x01\0\0'),
  woff2: binary('wOF2\0\x01\0\0'),
  otf: binary('OTTO\0\x0a\0\x80\0\x03\0\x20CFF '),
  glb: binary('glTF\x02\0\0\0'),
  wasm: binary('\0asm\x01\0\0\0'),
  pdf: '%PDF-1.7\n1 0 obj\n<< /Type /Catalog >>\nendobj\n',
  zip: binary('PK\x03\x04\x0a\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\x01\0\0\0a'),
  epub: binary(`PK\x03\x04\x0a${'\0'.repeat(13)}\x14\0\0\0\x14\0\0\0\x08\0\0\0mimetypeapplication/epub+zip`),
  gzip: gzipSync('text'),
  zstd: zstdCompressSync('text'),
  xz: binary('\xfd7zXZ\0'),
  '7z': binary("7z\xbc\xaf'\x1c"),
  unknown: binary('\x01\x02\x03'),
  empty: '',
  text: 'Grüße\n',
  'long text': `a${'ü'.repeat(5000)}`,
  'Latin-1 text': Buffer.from('Grüße\n', 'latin1'),
  'UTF-16 text': Buffer.from('\ufefftext', 'utf16le'),
  'text with a signature': 'BMW and MZ make motorcycles\n',
  csv: 'a,b\n1,2\n3,4\n',
  json: '{"name": "NFT", "attributes": []}',
  'long json': JSON.stringify({ items: Array.from({ length: 2000 }, (_, i) => i) }),
  'long json array': JSON.stringify(Array.from({ length: 2000 }, (_, i) => i)),
  'broken json': '{"name": NFT}',
  svg: SVG,
  'svg with a declaration': `${XML}<!-- ${'License. '.repeat(100)}-->\n${SVG}`,
  'svg after a comment': `<!-- Generator -->${SVG}`,
  'svg with a byte order mark': `\ufeff${XML}${SVG}`,
  'svg without a namespace': '<svg width="9"></svg>',
  html: '<!DOCTYPE html><title>a</title>',
  'html fragment': '\n <h1>Title</h1>',
  'html after a comment': '<!-- saved from a site -->\n<html><body></body></html>',
  'html with an svg': `<!doctype html><body>${SVG}`,
  'html in Shift JIS': Buffer.from('<html><meta charset="shift_jis">\x93\xfa\x96\x7b', 'latin1'),
  xhtml: `${XML}<html xmlns="http://www.w3.org/1999/xhtml"></html>`,
  xml: `${XML}<catalog/>`,
  rss: `${XML}<rss version="2.0"></rss>`,
  atom: `${XML}<feed xmlns="http://www.w3.org/2005/Atom"></feed>`,
  subtitles: 'WEBVTT\n\n00:00.000 --> 00:01.000\nHello\n',
  playlist: '#EXTM3U\n#EXT-X-VERSION:3\n',
  calendar: 'BEGIN:VCALENDAR\nVERSION:2.0\n',
  rtf: '{\\rtf1 text}'
}

/** Extensions that Go knows without the type tables of the machine. */
export const EXTENSIONS = 'avif css gif htm html jpeg jpg js json mjs pdf png svg SVG wasm webp unknown9'.split(' ')

/** The `_redirects` files of sites, each with paths to request. */
export const SITES: Readonly<Record<string, readonly [rules: string, ...paths: string[]]>> = {
  'proxy rules': [
    '/api/* https://api.example.org/:splat 200\n/gone https://example.org/ 404\n/* /index.html 200\n',
    '/settings',
    '/api/users',
    '/gone'
  ],
  splats: [
    '/blog/* /news/:splat\n/docs* /manual\n/none /a/:splat\n/* /404.html 404\n',
    ...['/blog', '/blog/', '/blog/a', '/blog/a/b/', '/docs', '/docs/a', '/docs*', '/none', '/index.html']
  ],
  placeholders: [
    '/p/:post-id /posts/:post-id.html 302\n/d/:y/:m /:y-:m_old 307\n/twice/:a/:a /:a\n/u/:id https://example.org:8443/:id\n',
    ...['/p/7', '/p/7/', '/p/7/8', '/d/2026/12', '/twice/1/2', '/u/7', '/p/%C3%BC']
  ],
  targets: [
    '/cdn/* //cdn.example.org/:splat\n/a ipfs://bafkqaaa/a 308\n/b /index.html#top\n/c /?x=1\n/ü /index.html 200\n',
    ...['/cdn/a.js', '/a', '/b', '/c', '/c?y=2', '/c?x=2', '/%C3%BC']
  ],
  rewrites: [
    '/app/* /app 200\n/lost /missing.html 200\n/law /404.html 451\n/old/ /404.html 410\n',
    ...['/app/route', '/lost', '/law', '/old', '/other']
  ],
  spelling: ['# comment\r\n\r\n\t/a\t/b\t+302 \r\n/c HTTPS://example.org/ 0301\r\n', '/a', '/c'],
  'forced rule': ['/old /new 301!\n/* /index.html 200\n', '/settings', '/index.html'],
  condition: ['/ /de 302 Country=de\n', '/settings'],
  'inline comment': ['/a /b # moved\n', '/a'],
  'domain rule': ['https://old.example.org/* /:splat\n', '/a'],
  'relative target': ['/a b.html\n', '/a'],
  'unknown status': ['/a /b 403\n', '/a'],
  'inner asterisk': ['/*/a /b\n', '/a'],
  'too large': ['/a /b\n'.repeat(11_000), '/a']
}
