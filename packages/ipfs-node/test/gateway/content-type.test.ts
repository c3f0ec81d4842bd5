import { expect, it } from '@jest/globals'
import { contentType } from '../../src/gateway/content-type.ts'

it.each([
  ['<svg><foreignObject><html lang="en"/></foreignObject></svg>', 'image/svg+xml'],
  ['<!-- by <me@example.org> for <html > --><!DOCTYPE svg><svg />', 'image/svg+xml'],
  ['<rss version="2.0"><![CDATA[<!doctype html><html lang="en"><svg >]]></rss>', 'application/rss+xml'],
  ['<!DOCTYPE html><html><svg ></svg></html>', 'application/xhtml+xml'],
  ['<catalog><svg ></svg></catalog>', 'text/xml; charset=utf-8']
])('takes the type of %s from its root element', async (body, type) => {
  const bytes = Buffer.from(`<?xml version="1.0"?>\n${body}`)
  expect(await contentType('', bytes, bytes.length)).toBe(type)
})
