// Checks heading anchors with the configuration of the last build.
import { deepEqual } from 'node:assert/strict'
import { test } from 'node:test'
import { createMarkdownRenderer } from 'vitepress'
import config from './.vitepress/config.mjs'
import { GENERATED } from './paths.mjs'

await test('anchors decode entities outside code, and number repeated headings', async () => {
  const markdown = await createMarkdownRenderer(GENERATED, config.markdown)
  const html = markdown.render('## A &amp; b\n## A & b\n## `&amp;`', { isForSearch: true })
  deepEqual(html.match(/(?<= id=")[^"]+/g), ['a--b', 'a--b-1', 'amp'])
})
