import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { buildSync } from 'esbuild'
import { expect, onTestFinished, test } from 'vitest'
import { writeNotices } from '../scripts/notices.mjs'

/** Creates a temporary project, in which packages can be installed and bundled. */
function project() {
  const root = mkdtempSync(path.join(tmpdir(), 'samsa-notices-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  return {
    install(name: string, code: string, licenceFile: string | null = 'LICENSE', before = '') {
      const folder = path.join(root, 'node_modules', name)
      mkdirSync(folder, { recursive: true })
      const manifest = { name, version: '1.2.3', license: 'MIT' }
      writeFileSync(path.join(folder, 'package.json'), JSON.stringify(manifest))
      writeFileSync(path.join(folder, 'index.js'), code)
      if (licenceFile !== null)
        writeFileSync(path.join(folder, licenceFile), `${before}Copyright ${name}`)
    },
    /** Bundles each entry point in a build of its own, and returns the notices for all builds. */
    noticesOf(...entryPoints: string[]): string {
      const metafiles = entryPoints.map((contents) => {
        const stdin = { contents, resolveDir: root }
        return buildSync({ stdin, bundle: true, metafile: true, write: false }).metafile
      })
      writeNotices(metafiles, root)
      return readFileSync(path.join(root, 'THIRD-PARTY-NOTICES.txt'), 'utf8')
    },
  }
}

test('lists each bundled package once with its licence text, including indirect dependencies', () => {
  const { install, noticesOf } = project()
  install('direct', 'require("@scope/indirect")')
  install('@scope/indirect', 'console.log(1)', 'licence.md')
  install('in-worker', 'require("direct")')
  install('unused', 'console.log(2)')
  const notices = noticesOf('require("direct")', 'require("in-worker")')
  const names = ['@scope/indirect', 'direct', 'in-worker']
  expect(notices.match(/^\S+(?= 1\.2\.3 \(MIT\)$)/gm)).toEqual(names)
  expect(notices.match(/(?<=^Copyright ).*/gm)).toEqual(names)
})

test('takes a licence from the README of a package that has no file for it', () => {
  const { install, noticesOf } = project()
  install('terse', 'console.log(1)', 'README.md', '# Usage\nCall it.\n## License\n')
  expect(noticesOf('require("terse")')).toMatch(/\(MIT\)\n\nCopyright terse\n$/)
})

test('fails if a bundled package has no licence text', () => {
  const { install, noticesOf } = project()
  install('unlicensed', 'console.log(1)', null)
  expect(() => noticesOf('require("unlicensed")')).toThrow(/unlicensed .*no licence text/)
})
