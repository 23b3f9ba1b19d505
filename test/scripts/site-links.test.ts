// The documentation site's link check and path prefix. These tests need none of the site's packages.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { checkLinks, resolveLink } from '../../site/links.mjs'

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

test.each(['<img alt="a > b" src="missing">', '<a HREF = "missing">', '<a href="missing%.html">'])(
  'reports the page with the dead link in %s',
  (html) => {
    expect(() => check(html)).toThrow('samsa/index.html: missing')
  },
)

test('ignores an address in the text of another attribute', () => {
  expect(() => check('<a title="set src=x" href="guide.html">')).not.toThrow()
})

test('resolves a link if file names contain # and &', () => {
  expect(resolveLink('q&amp;a.md', 'c#/README.md').target).toBe('c#/q&a.md')
})

test('rejects --base without a build', () => {
  const args = ['site/main.mjs', '--serve-only', '--base', '/other/', '--port', '0']
  const { stderr } = spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 30_000 })
  expect(stderr).toContain('--base needs a new build')
})
