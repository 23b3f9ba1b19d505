// Downloads the npm packages and Apache Kafka jars that the checks need into TEST_CACHE_DIR
// (default: ~/.cache/samsa). System packages are only checked here, and scripts/install-packages.sh
// installs them. If anything is missing, checks fail rather than skip.
import { copyFileSync, existsSync } from 'node:fs'
import path from 'node:path'
import { KAFKA_VERSION } from '../../../base/kafka-version.ts'
import { archiveClasses } from '../apache-kafka/class-archive.ts'
import { apacheLibs } from '../apache-kafka/libs.ts'
import { runProgram } from '../../support/program.ts'
import { fetched, retried } from './fetched.ts'
import { mavenLibs } from './maven.ts'
import { missingPrerequisite } from '../../support/prerequisite.ts'

/**
 * Debian's interpreter, which can import the python3-* packages. Another Python may come first on
 * the PATH.
 */
export const PYTHON = '/usr/bin/python3'

export type ClientVersion = '2.1.1' | '2.8.2'

export async function prepare(): Promise<void> {
  requireKcat()
  requirePython('kafka', 'python3-kafka')
  requirePython('confluent_kafka', 'python3-confluent-kafka')
  process.stdout.write(`words: ${wordList()}\n`)
  for (const version of [KAFKA_VERSION, '4.3.1', '3.9.2'] as const) {
    process.stdout.write(`Apache ${version}: ${retried(() => apacheLibs(version))}\n`)
    await archiveClasses(version)
  }
  for (const version of ['2.1.1', '2.8.2'] as const) {
    process.stdout.write(`Java client ${version}: ${clientLibs(version)}\n`)
  }
}

export function requireKcat(): void {
  requireInstalled('kcat', () => runProgram('kcat', ['-V']))
}

export function requirePython(module: string, debianPackage: string): void {
  requireInstalled(debianPackage, () => runProgram(PYTHON, ['-c', `import ${module}`]))
}

/** Returns the path of a real text file with more than 100,000 lines. */
export function wordList(): string {
  const found = ['/usr/share/dict/words', '/usr/share/dict/american-english'].find(existsSync)
  if (found === undefined) throw missing('wamerican')
  return found
}

/** Returns the variable with which node-gyp uses the running Node's headers, and downloads none. */
export function localNodeHeaders(): string {
  // A `nodedir` in .npmrc overrides the `--nodedir` argument, but this variable overrides both.
  return `npm_package_config_node_gyp_nodedir=${path.resolve(process.execPath, '../..')}`
}

/**
 * Runs `npm ci` with the lock file in `source`, and returns the directory that contains
 * node_modules. Install scripts do not run unless `finish` runs them.
 */
export function installed(
  name: string,
  source: string,
  finish: (fresh: string) => void = () => undefined,
): string {
  const lock = path.join(source, 'package-lock.json')
  return fetched(name, [lock], (fresh) => {
    for (const file of ['package.json', 'package-lock.json']) {
      copyFileSync(path.join(source, file), path.join(fresh, file))
    }
    runProgram('npm', ['ci', '--no-audit', '--no-fund', '--ignore-scripts'], {
      cwd: fresh,
    })
    finish(fresh)
  })
}

/**
 * Returns the directory of an old Java client's jars, including its command line tools if it has
 * any.
 */
export function clientLibs(version: ClientVersion): string {
  const pom = path.resolve('test/e2e/real-clients/java', `pom-${version}.xml`)
  return mavenLibs(`kafka-${version}`, pom)
}

export function requireInstalled(debianPackage: string, use: () => void): void {
  try {
    use()
  } catch (error) {
    throw missing(debianPackage, { cause: error })
  }
}

function missing(debianPackage: string, options?: ErrorOptions): Error {
  return missingPrerequisite(
    `Debian's ${debianPackage} is missing: run scripts/install-packages.sh`,
    options,
  )
}
