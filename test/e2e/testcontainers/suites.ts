// Downloads the Testcontainers libraries, and runs a suite under `samsa run --testcontainers`.
// Preparing a suite loads no library, and `runIsolated` is the only way to run one.
import { spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import path from 'node:path'
import type { RunReport } from '../../../src/cli/run/report-file.ts'
import { fetched } from '../real-clients/fetched.ts'
import { pythonTag } from '../real-clients/matrix/clients/python.ts'
import { npmPackages } from '../real-clients/npm.ts'
import { runProgram } from '../../support/program.ts'
import { Subprocess } from '../../support/subprocess.ts'

/** A suite that can run offline. */
export interface Suite {
  /** Copies the suite into an empty working directory. */
  install(directory: string): void
  readonly command: readonly string[]
  /** The directories with its dependencies, which must stay visible. */
  readonly keep: readonly string[]
  readonly variables?: Readonly<Record<string, string>>
}

export interface Finished {
  readonly exitCode: number | null
  /** Standard output and standard error. */
  readonly output: string
  /** Standard error on one line, without Samsa's line wrapping. */
  readonly notices: string
  readonly report: RunReport | undefined
}

const here = import.meta.dirname
export const ISOLATE = path.join(here, 'isolate.sh')
export const SAMSA = path.resolve(here, '../../../bin/samsa')
const EXIT_SKIPPED = 77
const TIMEOUT_MS = 900_000

/** Exits with the code for a skipped stage unless commands can be isolated from Docker. */
export function requireIsolation(): void {
  const { status, error } = spawnSync('bash', [ISOLATE, '--', 'true'], { stdio: 'inherit' })
  if (error !== undefined) console.error(`skipped: cannot run isolate.sh: ${error.message}`)
  if (status !== 0) process.exit(EXIT_SKIPPED)
}

/** `options` are additional options of `samsa run`. */
export async function runIsolated(
  suite: Suite,
  options: readonly string[] = [],
): Promise<Finished> {
  const cwd = mkdtempSync(path.join(tmpdir(), 'samsa-suite-'))
  try {
    suite.install(cwd)
    const keep = [...suite.keep, path.dirname(process.execPath)].flatMap((kept) => ['--keep', kept])
    const samsa = [process.execPath, SAMSA, 'run', '--testcontainers', '--report', 'report.json']
    const words = [ISOLATE, ...keep, '--', 'timeout', String(TIMEOUT_MS / 1000), ...samsa]
    let [output, stderr] = ['', '']
    const child = new Subprocess('bash', [...words, ...options, '--', ...suite.command], {
      cwd,
      env: { ...process.env, ...suite.variables },
      stdio: ['ignore', 'pipe', 'pipe'],
      onStdout: (text) => (output += text),
      onStderr: (text) => {
        output += text
        stderr += text
      },
    })
    const exitCode = await child.closed
    const report = readdirSync(cwd).includes('report.json')
      ? JSON.parse(readFileSync(path.join(cwd, 'report.json'), 'utf8'))
      : undefined
    return { exitCode, output, notices: stderr.replaceAll(/\s+/g, ' '), report }
  } finally {
    rmSync(cwd, { recursive: true, force: true })
  }
}

/** `words` are the arguments of node. */
export function nodeSuite(words: readonly string[], source = path.join(here, 'node')): Suite {
  const cache = npmPackages('testcontainers-node', path.join(here, 'node/package.json'))
  return {
    install: (directory) => {
      cpSync(source, directory, { recursive: true })
      symlinkSync(path.join(cache, 'node_modules'), path.join(directory, 'node_modules'))
    },
    command: [process.execPath, ...words],
    keep: [cache],
  }
}

export function pythonSuite(source = path.join(here, 'python')): Suite {
  const requirements = path.join(here, 'python/requirements.txt')
  const cache = fetched(`testcontainers-${pythonTag()}`, [requirements], (fresh) => {
    runProgram('python3', ['-m', 'pip', 'install', '--target', fresh, '-r', requirements])
  })
  return {
    install: copyOf(source),
    command: ['python3', '-m', 'pytest', '-q'],
    keep: [cache],
    variables: { PYTHONPATH: cache },
  }
}

export function goSuite(source = path.join(here, 'go')): Suite {
  const module = path.join(here, 'go/go.mod')
  const files = readdirSync(source).map((name) => path.join(source, name))
  const cache = fetched('testcontainers-go', [...new Set([...files, module])], (fresh) => {
    cpSync(module, path.join(fresh, 'go.mod'))
    cpSync(source, fresh, { recursive: true })
    // -mod=mod resolves only the modules that this package imports.
    runProgram('go', ['test', '-mod=mod', '-c', '-vet=off', '-o', 'suite'], { cwd: fresh })
  })
  return {
    install: () => undefined,
    command: [path.join(cache, 'suite'), '-test.v'],
    keep: [cache],
  }
}

export function javaSuite(profile: 'v1' | 'v2', tests = path.join(here, 'java/src')): Suite {
  return mavenSuite(`java-${profile}`, path.join(here, 'java'), tests, [`-P${profile}`])
}

export function quarkusSuite(): Suite {
  return mavenSuite('quarkus', path.join(here, 'quarkus'), path.join(here, 'quarkus/src'), [])
}

function mavenSuite(name: string, source: string, tests: string, options: string[]): Suite {
  const repository = path.join(homedir(), '.m2')
  const maven = ['--batch-mode', ...options, `-Dmaven.repo.local=${repository}/repository`]
  fetched(`testcontainers-${name}`, [path.join(source, 'pom.xml')], (fresh) => {
    cpSync(source, fresh, { recursive: true })
    runProgram('mvn', [...maven, '--quiet', '-DskipTests', 'test'], { cwd: fresh })
  })
  return {
    install: (directory) => {
      cpSync(path.join(source, 'pom.xml'), path.join(directory, 'pom.xml'))
      cpSync(tests, path.join(directory, 'src'), { recursive: true })
    },
    command: ['mvn', ...maven, '--offline', 'test'],
    keep: [repository],
  }
}

function copyOf(source: string): Suite['install'] {
  return (directory) => cpSync(source, directory, { recursive: true })
}
