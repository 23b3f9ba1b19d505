// Downloads Apache Kafka's jars with Maven, using the pinned pom files in this folder. They are
// cached in TEST_CACHE_DIR (default: ~/.cache/samsa). If java or mvn is missing, tests fail rather
// than skip.
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import path from 'node:path'
import type { KAFKA_VERSION } from '../../../base/kafka-version.ts'
import { runProgram } from '../../support/program.ts'
import { missingPrerequisite } from '../../support/prerequisite.ts'

export type ApacheVersion = typeof KAFKA_VERSION | '4.3.1' | '3.9.2'

/** The newest version whose command line tools Maven can resolve. */
export const TOOLS_VERSION: ApacheVersion = '4.3.1'

export function cacheDir(): string {
  const dir = process.env['TEST_CACHE_DIR'] ?? path.join(homedir(), '.cache', 'samsa')
  mkdirSync(dir, { recursive: true })
  return dir
}

/**
 * Returns the directory of a version's jars. The first call downloads them (about 6 s and 58 MB).
 */
export function apacheLibs(version: ApacheVersion): string {
  const pom = path.resolve('test/e2e/apache-kafka', `pom-${version}.xml`)
  return resolvedJars(version, pom, 'dependency:copy-dependencies')
}

/** Runs a Maven dependency plug-in goal once per pom, and returns the directory of the jars. */
export function resolvedJars(version: string, pom: string, copyGoal: string): string {
  const digest = createHash('sha256').update(readFileSync(pom)).digest('hex').slice(0, 12)
  const libs = path.join(cacheDir(), `kafka-${version}-${digest}`)
  if (existsSync(path.join(libs, 'complete'))) return libs
  process.stderr.write(`resolving Apache Kafka ${version} with Maven into ${libs} ...\n`)
  requireTool('mvn', ['-v'])
  const fresh = `${libs}.${process.pid}`
  rmSync(fresh, { recursive: true, force: true })
  const goal = ['-q', '-B', '-f', pom, copyGoal]
  const options = ['-DincludeScope=runtime', `-DoutputDirectory=${fresh}`]
  runProgram('mvn', [...goal, ...options], { timeoutMs: 600_000 })
  writeFileSync(path.join(fresh, 'complete'), '')
  if (existsSync(path.join(libs, 'complete'))) rmSync(fresh, { recursive: true, force: true })
  else {
    rmSync(libs, { recursive: true, force: true })
    renameSync(fresh, libs)
  }
  process.stderr.write(`resolved Apache Kafka ${version}\n`)
  return libs
}

/** Returns a wildcard class path. It needs no quoting, because no shell is involved. */
export function classPath(version: ApacheVersion): string {
  return path.join(apacheLibs(version), '*')
}

/** Returns the path of the archive that class-archive.ts builds for a version. */
export function archiveOf(version: ApacheVersion): string {
  return path.join(apacheLibs(version), 'classes-java-25.jsa')
}

/** Returns the JVM options that load a version's archive, if it has been built. */
export function archiveOptions(version: ApacheVersion): string[] {
  const archive = archiveOf(version)
  // Without -Xlog:disable, the JVM would warn about an incompatible archive in the tools' output.
  return existsSync(archive) ? [`-XX:SharedArchiveFile=${archive}`, '-Xlog:disable'] : []
}

const required = new Set<string>()

/** Throws if `command` cannot be run. `of` names the software to install, for the error message. */
export function requireTool(
  command: string,
  versionArgs: readonly string[],
  of = 'Java 25 and Maven',
): void {
  if (required.has(command)) return
  try {
    runProgram(command, versionArgs)
  } catch (error) {
    throw missingPrerequisite(`this needs ${command} on the PATH (${of})`, { cause: error })
  }
  required.add(command)
}
