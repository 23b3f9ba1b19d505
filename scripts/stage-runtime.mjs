// Copies the built npm package and its runtime dependencies into a directory, from which the Python
// and Java packages run the broker. The result works on every platform.
// Usage: node scripts/stage-runtime.mjs DIRECTORY
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { cp } from 'node:fs/promises'
import path from 'node:path'
import { fileURLToPath } from 'node:url'

const root = path.dirname(path.dirname(fileURLToPath(import.meta.url)))
const read = (file) => JSON.parse(readFileSync(file, 'utf8'))

function fail(message) {
  console.error(`samsa: ${message}`)
  process.exit(1)
}

const [given, ...others] = process.argv.slice(2)
if (given === undefined || others.length > 0) {
  fail('Usage: node scripts/stage-runtime.mjs DIRECTORY')
}
if (!existsSync(path.join(root, 'dist', 'cli.cjs'))) {
  fail('This checkout is not built yet. Run `npm run build` in it first.')
}
const target = path.resolve(given)
const isStaged =
  existsSync(path.join(target, 'bin', 'samsa')) && !existsSync(path.join(target, 'src'))
if (existsSync(target) && readdirSync(target).length > 0 && !isStaged) {
  fail(`${target} is not empty and does not hold an earlier copy. Choose another directory.`)
}
rmSync(target, { recursive: true, force: true })
mkdirSync(target, { recursive: true })

function copy(name, filter) {
  return cp(path.join(root, name), path.join(target, name), {
    recursive: true,
    dereference: true,
    filter,
  })
}

for (const name of ['package.json', 'LICENSE', 'bin', 'config']) await copy(name)
// The command line needs neither the library entries nor their type declarations. The examples
// cannot run without them. The code cache fits only one version of Node.
const dist = path.join(root, 'dist')
const isLeftOut = (file) =>
  path.dirname(file) === dist &&
  /^(types|cjs|examples|code-cache|fixture\.cjs|.*\.js)$/.test(path.basename(file))
await copy('dist', (file) => !isLeftOut(file))

// Optional dependencies are left out, because they differ by platform.
const packages = new Set(Object.keys(read(path.join(root, 'package.json')).dependencies))
for (const name of packages) {
  const folder = path.join('node_modules', name)
  await copy(folder, (file) => !/\.(map|d\.[cm]?ts)$/.test(file))
  const { dependencies = {} } = read(path.join(root, folder, 'package.json'))
  for (const dependency of Object.keys(dependencies)) packages.add(dependency)
}
