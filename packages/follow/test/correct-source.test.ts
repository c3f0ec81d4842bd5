import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { expect, it } from '@jest/globals'
import { correctSource } from '../src/correct-source.ts'
import type { FollowerDirectory } from '../src/directory.ts'
import { readSettings, writeSettings } from '../src/settings.ts'
import { temporaryFollower } from './temporary.ts'

/** Replaces the source of a follower of `http://a/b`. */
async function correct(directory: FollowerDirectory, source: string): Promise<{ isDone: boolean; source: string }> {
  const io = { env: {}, stdin: new PassThrough(), stdout: { write: () => true }, stderr: { write: () => true } }
  const isDone = await correctSource({ cluster: 'friends', directory, source, gateway: '127.0.0.1:8080', io })
  return { isDone, source: (await readSettings(directory)).source }
}

it('a source is replaced until a configuration was fetched from it', async () => {
  await using place = await temporaryFollower()
  await mkdir(place.directory.path)
  await writeSettings(place.directory, { source: 'http://a/b' })
  expect(await correct(place.directory, 'http://a/b')).toEqual({ isDone: false, source: 'http://a/b' })
  expect(await correct(place.directory, 'http://a/c')).toEqual({ isDone: true, source: 'http://a/c' })
  await writeFile(place.directory.template, '{}')
  expect(await correct(place.directory, 'http://a/d')).toEqual({ isDone: false, source: 'http://a/c' })
})

it('the source of a Go peer that has run is kept', async () => {
  await using place = await temporaryFollower()
  await mkdir(join(place.directory.path, 'pebble'), { recursive: true })
  await writeSettings(place.directory, { source: 'http://a/b' })
  expect(await correct(place.directory, 'http://a/c')).toEqual({ isDone: false, source: 'http://a/b' })
})
