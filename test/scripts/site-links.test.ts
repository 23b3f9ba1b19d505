// The link check that fails the documentation site's build. It needs none of the site's packages.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { checkLinks } from '../../site/links.mjs'

function check(html: string) {
  const folder = mkdtempSync(path.join(tmpdir(), 'samsa-site-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(path.join(folder, 'index.html'), html)
  writeFileSync(path.join(folder, 'guide.html'), '<h2 id="größe">Größe</h2>')
  checkLinks(folder, '/samsa/')
}

test.each(['/samsa/', 'guide.html#gr%C3%B6%C3%9Fe', '/samsa/guide.html', 'http://localhost:8092'])(
  'accepts a link to %s',
  (link) => expect(() => check(`<a href="${link}">`)).not.toThrow(),
)

test.each(['missing.html', 'Guide.html', 'guide.html#missing', '#missing', '/guide.html'])(
  'rejects a link to %s',
  (link) => expect(() => check(`<a href="${link}">`)).toThrow(`samsa/index.html: ${link}`),
)

test('rejects a missing image', () => {
  expect(() => check("<img width=640 src='map.png'>")).toThrow('map.png')
})
