// Builds dist/: the program in one file, the other entries as ES modules with shared chunks and as
// CommonJS, which test runners and older projects require, the type declarations, and the native
// module where there is a C compiler. Runs from `npm ci` (prepare) and `npm run build`.
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import path from 'node:path'
import { writeCommonJs } from './common-js.mjs'
import { finishDeclarations } from './declarations.mjs'
import { buildNative } from './native.mjs'
import { writeNotices } from './notices.mjs'
import { buildPages } from './pages.mjs'
import { versionOnly } from './version.mjs'

const root = path.dirname(path.dirname(fileURLToPath(import.meta.url)))
process.chdir(root)

// A packed tarball carries dist/ but neither sources nor development dependencies.
if (!existsSync('src')) process.exit(0)

let esbuild
try {
  esbuild = await import('esbuild')
} catch {
  console.error(
    'samsa: building needs the development dependencies: run `npm ci` without --omit=dev.',
  )
  process.exit(1)
}

if (process.argv.includes('--pages')) {
  await buildPages(esbuild)
  process.exit(0)
}
rmSync('dist', { recursive: true, force: true })

const manifest = JSON.parse(readFileSync('package.json', 'utf8'))
const common = {
  bundle: true,
  platform: 'node',
  target: 'node20.19',
  packages: 'external',
  logLevel: 'warning',
}
// Strict as the source is: esbuild's own directive would stand behind the banner, and not count.
const BANNER =
  '"use strict"; const __samsaFileUrl = require("node:url").pathToFileURL(__filename).href;'
const asCommonJs = {
  format: 'cjs',
  // A third smaller. Names stay, for stack traces; the ES modules are the copy to read.
  minifyWhitespace: true,
  lineLimit: 200,
  // import() becomes require(): it fails in Jest, and in code that V8 takes back from its cache.
  supported: { 'dynamic-import': false },
  // Under CommonJS import.meta.url is undefined; createRequire needs a real file URL.
  define: { 'import.meta.url': '__samsaFileUrl' },
}
const commonJs = { ...asCommonJs, outExtension: { '.js': '.cjs' }, banner: { js: BANNER } }
/** Those of `exports` in package.json. */
const entryPoints = {
  index: 'src/index.ts',
  protocol: 'protocol/index.ts',
  storage: 'storage/index.ts',
  streams: 'src/addons/streams/index.ts',
  testing: 'src/testing/index.ts',
  'testing-jest': 'src/testing/jest.ts',
  'testing-node': 'src/testing/node.ts',
  'testing-remote': 'src/testing/remote.ts',
  'testing-vitest': 'src/testing/vitest.ts',
}
/** Files of their own, so that a start does not read them. Each contains the development
 * dependencies that it imports. */
const APART = {
  console: 'src/addons/console/index.ts',
  'cross-spawn': 'src/cli/platform/bundled-cross-spawn.ts',
  formats: 'src/addons/registry/bundled-formats.ts',
  jose: 'src/security/bundled-jose.ts',
  'mqtt-packet': 'src/addons/mqtt/bundled-mqtt-packet.ts',
  registry: 'src/addons/registry/index.ts',
  'rest-proxy': 'src/addons/rest-proxy/index.ts',
}
const published = Object.keys({
  ...manifest.dependencies,
  ...manifest.optionalDependencies,
  ...manifest.peerDependencies,
})
/** Imports of those files load them. Fails for a package of the tests. */
const apart = {
  name: 'apart',
  setup(build) {
    build.onResolve({ filter: /^\..*\/(index|bundled-[\w-]+)\.ts$/ }, (asked) => {
      if (asked.kind === 'entry-point') return undefined
      const file = path.resolve(asked.resolveDir, asked.path)
      const name = Object.keys(APART).find((each) => path.resolve(APART[each]) === file)
      return name === undefined ? undefined : { path: `./${name}.cjs`, external: true }
    })
    build.onResolve({ filter: /^(avsc|ajv|protobufjs)(\/|$)/ }, ({ path: name }) => {
      return { errors: [{ text: `${name} is only for tests: docs/decisions/0013` }] }
    })
  },
}
const { metafile } = await esbuild.build({
  ...common,
  plugins: [apart, versionOnly],
  metafile: true,
  entryPoints,
  format: 'esm',
  splitting: true,
  outdir: 'dist',
})
// One file for the program: finding and linking thirty chunks costs a start 20 ms. CommonJS, because
// only its compiled code can be kept for the next start (docs/decisions/0006).
const { metafile: ofCli } = await esbuild.build({
  ...common,
  ...commonJs,
  plugins: [apart, versionOnly],
  metafile: true,
  entryPoints: { cli: 'src/cli/main.ts' },
  outdir: 'dist',
})
// V8 keeps text with one letter beyond ASCII on its heap, with two bytes for each: 8 MB. esbuild writes such
// letters as escapes, but not in regular expressions.
const far = /.*[^\0-\x7f].*/.exec(readFileSync('dist/cli.cjs', 'latin1'))
if (far !== null) throw new Error(`write this with \\u escapes: ${far[0].trim()}`)
const { metafile: ofApart } = await esbuild.build({
  ...common,
  ...commonJs,
  packages: 'bundle',
  // `debug` uses supports-color only if it happens to be installed.
  external: [...published, 'supports-color'],
  metafile: true,
  plugins: [apart, versionOnly],
  entryPoints: APART,
  outdir: 'dist',
})
const { platform, target } = common
await writeCommonJs(esbuild, Object.keys(metafile.outputs), 'dist/cjs', {
  ...asCommonJs,
  platform,
  target,
  banner: BANNER,
})

writeNotices([metafile, ofCli, ofApart, ...(await buildPages(esbuild))], 'dist')

const tsc = spawnSync(
  process.execPath,
  ['node_modules/typescript/bin/tsc', '-p', 'tsconfig.build.json'],
  {
    stdio: 'inherit',
  },
)
if (tsc.status !== 0) process.exit(tsc.status ?? 1)
finishDeclarations('dist/types', entryPoints)
buildNative()
