// Tests which stages `npm run verify` selects, using a temporary Git repository.
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { buildSync } from 'esbuild'
import { afterAll, expect, test } from 'vitest'
import { skipWithout } from '../support/platform.ts'

const scratch = mkdtempSync(path.join(tmpdir(), 'samsa-verify-'))
afterAll(() => rmSync(scratch, { recursive: true }))
const [program, tree] = [path.join(scratch, 'verify.mjs'), path.join(scratch, 'tree')]
const entryPoints = ['scripts/verify.ts']
buildSync({ entryPoints, bundle: true, platform: 'node', format: 'esm', outfile: program })
mkdirSync(tree)

function verify(...words) {
  const env = { ...process.env, TEST_CACHE_DIR: scratch }
  return spawnSync(process.execPath, [program, ...words], { cwd: tree, env, encoding: 'utf8' })
}

function chosen(...words) {
  return JSON.parse(verify('--list', '--json', ...words).stdout)
}

function write(file, text = '') {
  mkdirSync(path.dirname(path.join(tree, file)), { recursive: true })
  writeFileSync(path.join(tree, file), text)
}

function commit() {
  const who = ['-c', 'user.name=test', '-c', 'user.email=test@localhost', '-c', 'commit.gpgsign=no']
  execFileSync('git', ['add', '-A'], { cwd: tree })
  execFileSync('git', [...who, 'commit', '-qm', 'change'], { cwd: tree })
}

test('every path in the stage table matches at least one file', () => {
  const files = ['bin', 'base', 'bench', 'docker', 'examples', 'native', 'protocol', 'scripts']
  const all = listed([...files, 'docs', 'sdks/java/src', 'src', 'storage', 'test'])
  const starts = chosen().flatMap(({ touchedBy }) => touchedBy)
  expect(starts.filter((start) => !all.some((file) => file.startsWith(start)))).toEqual([])
})

function listed(folders) {
  const within = (folder) =>
    readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
      const place = `${folder}/${entry.name}`
      return entry.isDirectory() && entry.name !== 'node_modules' ? within(place) : [place]
    })
  return [...readdirSync('.'), ...folders.flatMap(within)]
}

test('--changed selects stages by new, modified and committed files', () => {
  const names = (...words) => chosen(...words).map(({ name }) => name)
  execFileSync('git', ['init', '-q'], { cwd: tree })
  write('docker/run')
  commit()
  expect(names('--changed')).toEqual([])
  write('src/addons/mqtt/new.ts')
  expect(names('--changed')).toEqual(['test-types', 'mqtt'])
  commit()
  write('docker/run', 'changed')
  expect(names('--changed')).toEqual(['container'])
  expect(names('--changed=HEAD~1', 'lab')).toEqual(['test-types', 'container', 'mqtt', 'lab'])
  const { status, stderr } = verify('--changed=nowhere')
  expect([status, stderr]).toEqual([2, expect.stringContaining('no commit nowhere')])
})

test('prints the previous duration of each stage before running', (context) => {
  skipWithout(context, 'shell')
  write('examples/verify.sh', 'exit 0')
  expect(verify('demos').stderr).toMatch(/^demos +\? /)
  expect(verify('demos').stderr).toMatch(/^demos +\d+:\d\d /)
})
