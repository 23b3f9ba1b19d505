// `npm run release` builds the npm tarball, the wheels and the jars. It publishes nothing.
import { mkdirSync, mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import manifest from '../../package.json' with { type: 'json' }
import { type Build, prebuildCodeCache, runTool } from './build.ts'
import { writeChecksums } from './checksums.ts'
import { ReleaseFailure } from './failure.ts'
import { buildJars } from './jars.ts'
import { selectNodeBinary, TARGETS } from './node-binary.ts'
import { buildWheels } from './wheels.ts'

const HELP = `Usage: npm run release -- [OPTIONS]

Build the npm tarball, the portable wheel and jars, and a platform wheel and jar
that also carry Node. Needs Python 3, a JDK and Maven.

  --node FILE          Ship this Node binary (default: the one that runs npm,
                       or none if that one cannot be shipped)
  --node-license FILE  Ship this licence (default: the LICENSE near the binary)
  --target TARGET      Build for this platform (default: this machine's), one of
                       ${TARGETS.slice(0, 3).join(', ')},
                       ${TARGETS.slice(3).join(', ')}
  --portable-only      Skip the platform wheel and the platform jar
  --skip-jars          Build no jars, so that no JDK or Maven is needed
  --out DIR            Write the files to DIR (default: release)
  --json               Print the list of files as JSON
`

const OPTIONS = {
  node: { type: 'string' },
  'node-license': { type: 'string' },
  target: { type: 'string' },
  'portable-only': { type: 'boolean', default: false },
  'skip-jars': { type: 'boolean', default: false },
  out: { type: 'string', default: 'release' },
  json: { type: 'boolean', default: false },
  help: { type: 'boolean', short: 'h', default: false },
} as const

function parsedOptions() {
  try {
    return parseArgs({ options: OPTIONS }).values
  } catch (error) {
    throw new ReleaseFailure(`${(error as Error).message}. See npm run release -- --help.`)
  }
}

function main(): void {
  const options = parsedOptions()
  if (options.help) return void process.stdout.write(HELP)
  const node = options['portable-only']
    ? undefined
    : selectNodeBinary(options, manifest.engines.node)
  const out = path.resolve(options.out)
  mkdirSync(out, { recursive: true })
  const work = mkdtempSync(path.join(tmpdir(), 'samsa-release-'))
  try {
    const root = fileURLToPath(new URL('../..', import.meta.url))
    const environment = { ...process.env, SAMSA_RUNTIME_DIR: path.join(work, 'runtime') }
    const build = { root, work, out, version: manifest.version, node, environment }
    printFiles(buildAll(build, options['skip-jars']), options.json)
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}

function buildAll(build: Build, skipsJars: boolean): string[] {
  const { node, out, work } = build
  const withNode = node === undefined ? '' : `, with Node ${node.version} for ${node.target}`
  console.error('[1/3] Building the npm package')
  runTool(build, process.execPath, 'scripts/set-up.mjs', '--for-build')
  runTool(build, 'npm', 'pack', '--silent', '--ignore-scripts', '--pack-destination', out)
  runTool(build, process.execPath, 'scripts/stage-runtime.mjs', path.join(work, 'runtime'))
  console.error(`[2/3] Building the Python package${withNode}`)
  const withCache = { ...build, codeCache: prebuildCodeCache(build) }
  const wheels = buildWheels(withCache)
  console.error(`[3/3] ${skipsJars ? 'Skipping the jars' : `Building the Java package${withNode}`}`)
  const jars = skipsJars ? [] : buildJars(withCache)
  return [path.join(out, `samsa-${build.version}.tgz`), ...wheels, ...jars, writeChecksums(build)]
}

function printFiles(paths: readonly string[], asJson: boolean): void {
  const files = paths.map((file) => ({ path: file, bytes: statSync(file).size }))
  if (asJson) return console.log(JSON.stringify(files))
  for (const { path: file, bytes } of files) {
    console.log(`${(bytes / 1e6).toFixed(1).padStart(6)} MB  ${path.relative('.', file)}`)
  }
}

try {
  main()
} catch (error) {
  if (!(error instanceof ReleaseFailure)) throw error
  console.error(`samsa: ${error.message}`)
  process.exitCode = 1
}
