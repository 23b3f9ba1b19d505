// Installs each file of `npm run release` in a project outside the checkout, and runs a test with
// it. The platform files run without Node.js on the PATH. Needs Linux, Python, a JDK and Maven.
// Usage: npx tsx test/e2e/release-files/main.ts [DIR]. Without DIR, the files are built first.
import assert from 'node:assert/strict'
import { cpSync, existsSync, globSync, mkdirSync, mkdtempSync, readdirSync } from 'node:fs'
import { rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { machine, tmpdir } from 'node:os'
import path from 'node:path'
import manifest from '../../../package.json' with { type: 'json' }
import { runProgram } from '../../support/program.ts'

const TIMEOUT_MS = 900_000
const { version } = manifest
const target = `${process.platform}-${process.arch}`
const home = mkdtempSync(path.join(tmpdir(), 'samsa-release-files-'))
const project = path.join(home, 'project')
const release = path.resolve(process.argv[2] ?? path.join(home, 'release'))
const WITH_NODE = process.env['PATH']!
const WITHOUT_NODE = pathWithoutNode()

try {
  if (process.argv[2] === undefined) {
    const options = { timeoutMs: TIMEOUT_MS, showsStderr: true }
    runProgram('npm', ['run', 'release', '--', '--out', release], options)
  }
  cpSync(path.join(import.meta.dirname, 'project'), project, { recursive: true })
  checkSums()
  checkTarball()
  checkWheels()
  checkJars()
} finally {
  rmSync(home, { recursive: true, force: true })
}

function checkSums(): void {
  const checked = runProgram('sha256sum', ['--check', 'SHA256SUMS'], { cwd: release })
  assert.equal(checked.trim().split('\n').length, readdirSync(release).length - 1)
  console.log('ok SHA256SUMS')
}

function checkTarball(): void {
  const name = `samsa-${version}.tgz`
  writeFileSync(path.join(project, 'package.json'), '{}')
  run(WITH_NODE, 'npm', 'install', '--ignore-scripts', '--no-audit', path.join(release, name))
  assert.match(run(WITH_NODE, 'node', '--test', '--test-reporter=tap', 'orders.mjs'), /# pass 1\n/)
  rmSync(path.join(project, 'node_modules'), { recursive: true })
  console.log(`ok ${name}`)
}

function checkWheels(): void {
  run(WITH_NODE, 'python3', '-m', 'venv', 'venv')
  const install = (name: string) =>
    run(WITH_NODE, 'venv/bin/pip', 'install', '--force-reinstall', path.join(release, name))
  const test = (searchPath: string) =>
    assert.match(run(searchPath, 'venv/bin/pytest', 'test_orders.py'), /\b1 passed/)
  run(WITH_NODE, 'venv/bin/pip', 'install', 'pytest==9.2.0')
  const portable = `samsa_kafka-${version}-py3-none-any.whl`
  install(portable)
  test(WITH_NODE)
  // This shows that the checks of the platform files really have no other Node.js.
  assert.throws(() => test(WITHOUT_NODE), /Node/)
  console.log(`ok ${portable}`)

  const isOwn = (name: string) => name.includes('manylinux') && name.endsWith(`${machine()}.whl`)
  const platform = readdirSync(release).find(isOwn)
  assert(platform !== undefined, `${release} has no wheel for ${target}`)
  install(platform)
  test(WITHOUT_NODE)
  checkCodeCache(path.join(project, 'venv'))
  console.log(`ok ${platform}, without Node.js`)
}

/** Installs the jars into the local Maven repository, as the Java guide tells users to. */
function checkJars(): void {
  const jars = [
    { artifact: 'samsa-kafka', classifier: '', test: 'OrdersTest' },
    { artifact: 'samsa-kafka', classifier: target, test: 'OrdersTest' },
    { artifact: 'samsa-embedded-kafka', classifier: '', test: 'EmbeddedTest' },
  ]
  for (const { artifact, classifier, test } of jars) {
    const base = path.join(release, `${artifact}-${version}`)
    const jar = classifier === '' ? `${base}.jar` : `${base}-${classifier}.jar`
    const properties = [`-Dsamsa.artifact=${artifact}`, `-Dsamsa.version=${version}`]
    if (classifier !== '') properties.push(`-Dclassifier=${classifier}`)
    const maven = (...words: string[]) =>
      run(classifier === '' ? WITH_NODE : WITHOUT_NODE, 'mvn', '-B', ...properties, ...words)
    maven('install:install-file', `-Dfile=${jar}`, `-DpomFile=${base}.pom`)
    assert.match(
      maven('test', `-Dtest=${test}`),
      /Tests run: 1, Failures: 0, Errors: 0, Skipped: 0/,
    )
    if (classifier !== '') checkCodeCache(path.join(home, 'cache'))
    console.log(`ok ${path.basename(jar)}${classifier === '' ? '' : ', without Node.js'}`)
  }
}

/** Checks that the one runtime below `folder` that has a code cache starts with it. */
function checkCodeCache(folder: string): void {
  const [codeCache, ...others] = globSync('**/dist/code-cache', { cwd: folder })
  assert(codeCache !== undefined && others.length === 0, `expected one code cache in ${folder}`)
  const [node] = globSync(['**/_node/node', '**/node-*/node'], { cwd: folder })
  const saved = path.join(home, 'cache', 'samsa', 'code')
  rmSync(saved, { recursive: true, force: true })
  const samsa = path.join(folder, codeCache, '../../bin/samsa')
  run(WITHOUT_NODE, 'sh', '-c', '"$0" "$1" embed </dev/null', path.join(folder, node!), samsa)
  assert(!existsSync(saved), 'the first start compiled its code again')
}

function run(searchPath: string, ...command: string[]): string {
  const unset = Object.keys(process.env).filter((name) => /^(SAMSA_|NODE$|npm_node)/.test(name))
  const variables = [`PATH=${searchPath}`, `XDG_CACHE_HOME=${path.join(home, 'cache')}`]
  const words = [...unset.flatMap((name) => ['-u', name]), ...variables, ...command]
  return runProgram('env', words, { cwd: project, timeoutMs: TIMEOUT_MS })
}

/** Returns a directory with links to all programs on the PATH, except those of Node.js. */
function pathWithoutNode(): string {
  const links = path.join(home, 'bin')
  mkdirSync(links)
  const taken = new Set(['node', 'nodejs', 'npm', 'npx', 'samsa'])
  for (const folder of WITH_NODE.split(path.delimiter).filter((one) => existsSync(one))) {
    for (const name of readdirSync(folder)) {
      if (!taken.has(name)) symlinkSync(path.resolve(folder, name), path.join(links, name))
      taken.add(name)
    }
  }
  return links
}
