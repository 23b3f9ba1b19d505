// Compiles the benchmark's C and Go programs on first use. Each binary is written atomically to a
// cache outside the source tree, keyed by its sources and compiler version. If a Debian package is
// missing, the error names it, and scripts/install-packages.sh installs it.
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs'
import path from 'node:path'
import { cacheDir } from '../test/e2e/apache-kafka/libs.ts'
import { runProgram } from '../test/support/program.ts'
import { missingPrerequisite } from '../test/support/prerequisite.ts'

interface Recipe {
  readonly compiler: 'gcc' | 'go'
  /** The file or folder that is compiled. */
  readonly source: string
  readonly libraries: readonly string[]
}

const RECIPES = {
  frames: { compiler: 'gcc', source: 'bench/load/frames.c', libraries: [] },
  clients: { compiler: 'gcc', source: 'bench/load/clients.c', libraries: ['-lrdkafka'] },
  sink: { compiler: 'gcc', source: 'bench/peers/sink.c', libraries: [] },
  mock: { compiler: 'gcc', source: 'bench/peers/mock.c', libraries: ['-lrdkafka'] },
  kfake: { compiler: 'go', source: 'bench/peers/kfake', libraries: [] },
} as const satisfies Record<string, Recipe>

type CompiledProgram = keyof typeof RECIPES

const GCC_FLAGS = ['-O2', '-std=gnu23', '-D_GNU_SOURCE', '-pthread', '-Wall', '-Wextra']

/** Error messages that indicate a missing dependency, with the Debian package that provides it. */
const PACKAGES: readonly (readonly [RegExp, string])[] = [
  [/cannot run gcc/, 'gcc'],
  [/cannot run go:/, 'golang (1.27 or newer)'],
  [/rdkafka\w*\.h|-lrdkafka/, 'librdkafka-dev'],
  [/std(int|io|lib)\.h: No such file/, 'libc6-dev'],
]

/** Returns the path of the program's binary, and compiles it if it is not cached. */
export function compiled(name: CompiledProgram): string {
  const recipe: Recipe = RECIPES[name]
  const digest = createHash('sha256').update(compilerVersion(recipe.compiler))
  for (const file of sourcesOf(recipe)) digest.update(`\0${file}\0`).update(readFileSync(file))
  const binary = path.join(cacheDir(), `bench-${name}-${digest.digest('hex').slice(0, 12)}`)
  if (existsSync(binary)) return binary
  process.stderr.write(`compiling ${name} ...\n`)
  const fresh = `${binary}.${process.pid}`
  try {
    compile(recipe, fresh)
    renameSync(fresh, binary)
  } finally {
    rmSync(fresh, { force: true })
  }
  return binary
}

function compile(recipe: Recipe, output: string): void {
  if (recipe.compiler === 'gcc') {
    run('gcc', [...GCC_FLAGS, '-o', output, path.resolve(recipe.source), ...recipe.libraries])
    return
  }
  const build = ['build', '-mod=readonly', '-trimpath', '-o', output, '.']
  run('go', build, path.resolve(recipe.source))
}

/** Returns every file in this repository that the compiler may read. */
function sourcesOf(recipe: Recipe): string[] {
  if (recipe.compiler === 'go') return filesOf(recipe.source, '')
  return [recipe.source, ...filesOf('bench/load', '.h'), ...filesOf('bench/peers', '.h')]
}

function filesOf(folder: string, ending: string): string[] {
  const files = readdirSync(folder).filter((file) => file.endsWith(ending))
  return files.toSorted().map((file) => path.join(folder, file))
}

const versions = new Map<string, string>()

function compilerVersion(compiler: Recipe['compiler']): string {
  const known = versions.get(compiler)
  if (known !== undefined) return known
  const printed = run(compiler, [compiler === 'gcc' ? '--version' : 'version'])
  versions.set(compiler, printed)
  return printed
}

function run(command: string, args: readonly string[], cwd?: string): string {
  try {
    return runProgram(command, args, cwd === undefined ? {} : { cwd })
  } catch (error) {
    const found = PACKAGES.find(([pattern]) => pattern.test(String(error)))
    if (found === undefined) throw error
    const why = `Debian's ${found[1]} is missing: run scripts/install-packages.sh`
    throw missingPrerequisite(why, { cause: error })
  }
}
