// `files` in package.json overrides .gitignore, so it must exclude generated files itself.
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { temporaryFolder } from '../cli/exercise/temporary-folder.ts'
import { npm } from '../e2e/platforms/npm.ts'
import { root } from '../support/source-tree.ts'

test('the tarball has no file that Git ignores', () => {
  const folder = temporaryFolder()
  const { name, version, files } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'))
  writeFileSync(path.join(folder, 'package.json'), JSON.stringify({ name, version, files }))
  cpSync(path.join(root, '.gitignore'), path.join(folder, '.gitignore'))
  const ignored = readFileSync(path.join(root, '.gitignore'), 'utf8')
    .split(/\r?\n/)
    .filter((line) => /^[^!/#]/.test(line))
    .map((line) => line.replace('*', 'x').replace(/\/$/, '/x'))
    .map((file) => (/^(bench|examples)\//.test(file) ? file : `examples/demo/${file}`))
  const kept = ['dist/cli.cjs', 'examples/demo/run.sh', 'bench/results/x.json']
  const generated = ['dist/code-cache/x', 'dist/probes/__pycache__/x', 'bin/samsa-data/x']
  for (const file of [...ignored, ...generated, ...kept]) {
    const target = path.join(folder, file.replaceAll('*', 'x'))
    mkdirSync(path.dirname(target), { recursive: true })
    writeFileSync(target, '')
  }
  const output = npm(['pack', '--dry-run', '--json', '--offline'], folder)
  const packed = output.match(/(?<="path": ")[^"]+/g)
  expect(new Set(packed)).toEqual(new Set([...kept, 'package.json']))
})
