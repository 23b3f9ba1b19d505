// The Rust client: the rdkafka crate with its bundled librdkafka, compiled into the program with
// zlib and zstd. Cargo.toml pins the versions that matter, and cargo creates its lock file in the
// cache.
import { copyFileSync, cpSync, readdirSync, rmSync } from 'node:fs'
import path from 'node:path'
import { requireTool } from '../../../apache-kafka/libs.ts'
import { runProgram } from '../../../../support/program.ts'
import { fetched } from '../../fetched.ts'
import type { ClientProgram } from '../client-program.ts'

const CRATE = 'test/e2e/real-clients/matrix/programs/rust'
const SOURCES = readdirSync(`${CRATE}/src`).sort()
const FILES = [`${CRATE}/Cargo.toml`, ...SOURCES.map((name) => `${CRATE}/src/${name}`)]
const PROGRAM = 'matrix-rdkafka'

export const rust: readonly ClientProgram[] = [
  {
    name: 'rdkafka',
    title: 'Rust rdkafka 0.40.0',
    language: 'Rust',
    files: FILES,
    prepare: () => [path.join(fetched(PROGRAM, FILES, build), PROGRAM)],
  },
]

/** Builds the program in `fresh`, then deletes the build files, which take more than 100 MB. */
function build(fresh: string): void {
  requireTool('cargo', ['--version'], 'Rust 1.100 or newer')
  requireTool('make', ['--version'], 'scripts/install-packages.sh')
  process.stderr.write('compiling librdkafka and the program around it, a few minutes ...\n')
  const crate = path.join(fresh, 'crate')
  const target = path.join(crate, 'target')
  cpSync(`${CRATE}/src`, path.join(crate, 'src'), { recursive: true })
  copyFileSync(`${CRATE}/Cargo.toml`, path.join(crate, 'Cargo.toml'))
  const options = ['--manifest-path', path.join(crate, 'Cargo.toml'), '--target-dir', target]
  runProgram('nice', ['cargo', 'build', '--release', ...options], { timeoutMs: 900_000 })
  copyFileSync(path.join(target, 'release', PROGRAM), path.join(fresh, PROGRAM))
  rmSync(crate, { recursive: true })
}
