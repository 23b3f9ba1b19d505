// Runs one Spring Boot suite of ten tests on Apache Kafka and on Samsa, in turns and each time in a
// new JVM. Needs Linux, a JDK and Maven.
// Usage: npx tsx bench/spring/main.ts [--runs N] [--json] [--publish]
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { runProgram } from '../../test/support/program.ts'
import { killOnExit } from '../../test/support/subprocess.ts'
import { currentCommit, describeMachine } from '../machine.ts'
import { peakMegabytes } from '../method/usage.ts'
import { reportedFile, writeReport } from '../report/report.ts'
import { type Run, type Side, SIDES, writeSpringResults } from './results.ts'
import { springTable } from './section.ts'

const SAMPLE_INTERVAL_MS = 50
const TIMEOUT_MS = 600_000
const here = import.meta.dirname
const root = path.resolve(here, '../..')

const { values } = parseArgs({
  options: {
    runs: { type: 'string', default: '5' },
    json: { type: 'boolean' },
    publish: { type: 'boolean' },
  },
})
if (!/^[1-9]\d*$/.test(values.runs)) {
  throw new Error(`Invalid value '${values.runs}' for --runs: expected a positive integer.`)
}

// Collected first, so that a failure here does not discard the runs.
const circumstances = values.publish && { commit: currentCommit(root), machine: describeMachine() }
const classPath = build()
const runs: Record<Side, Run[]> = { embedded: [], replaced: [], samsa: [] }
// Round 0 fills the page cache and unpacks Samsa, and does not count.
for (let round = 0; round <= Number(values.runs); round++) {
  for (const broker of round % 2 === 0 ? SIDES : SIDES.toReversed()) {
    const run = await measure(broker)
    console.error(`${round === 0 ? 'warm-up' : `run ${round}`}, ${broker}: ${JSON.stringify(run)}`)
    if (round > 0) runs[broker].push(run)
  }
}
console.log(values.json ? JSON.stringify(runs) : springTable(runs))
if (circumstances) {
  const versions = { springBoot: versionOf('spring-boot'), apacheKafka: versionOf('kafka-server') }
  writeSpringResults({ date: new Date().toISOString(), ...circumstances, versions, runs })
  process.chdir(root)
  writeReport(reportedFile()!)
}

/** Installs the Java jars, compiles the suite, and returns the suite's class path. */
function build(): string[] {
  const { version } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'))
  const maven = (cwd: string, ...words: string[]) =>
    runProgram('mvn', ['--quiet', '--batch-mode', ...words], { cwd, timeoutMs: TIMEOUT_MS })
  console.error('Building the Java package and the suite')
  // The Java package is only a dependency here. sdks/java/check.sh runs its tests.
  maven(path.join(root, 'sdks/java'), '--file', 'all.xml', '-Dmaven.test.skip', 'install')
  maven(here, `-Dsamsa.version=${version}`, 'compile')
  const libraries = readFileSync(path.join(here, 'target/classpath.txt'), 'utf8').trim()
  return [path.join(here, 'target/classes'), ...libraries.split(path.delimiter)]
}

function versionOf(artifact: string): string {
  const jar = new RegExp(`/${artifact}-(\\d[^/]*)\\.jar$`)
  const [version] = classPath.flatMap((entry) => jar.exec(entry)?.[1] ?? [])
  if (version === undefined) throw new Error(`${artifact} is not on the suite's class path.`)
  return version
}

async function measure(broker: Side): Promise<Run> {
  const entries = classPath.filter(
    (entry) => broker === 'replaced' || !path.basename(entry).startsWith('samsa-embedded-kafka-'),
  )
  const words = ['-cp', entries.join(path.delimiter), 'bench.Suite', broker]
  const start = performance.now()
  const jvm = spawn('java', words, { timeout: TIMEOUT_MS })
  killOnExit(jvm)
  let output = ''
  for (const stream of [jvm.stdout, jvm.stderr]) stream.on('data', (text) => (output += text))
  const peaks = new Map<number, number>()
  const timer = setInterval(() => recordPeaks(jvm.pid!, peaks), SAMPLE_INTERVAL_MS)
  const [code] = await once(jvm, 'close').finally(() => clearInterval(timer))
  const totalMs = Math.round(performance.now() - start)
  const ready = /^ready-ms (\d+)$/m.exec(output)
  if (code !== 0 || ready === null) throw new Error(`The suite failed on ${broker}:\n${output}`)
  if (broker !== 'embedded' && peaks.size < 2) {
    throw new Error("Samsa's process was not found. Unset SAMSA_CONTROL_URL.")
  }
  const peakMb = Math.round([...peaks.values()].reduce((sum, peak) => sum + peak, 0))
  return { readyMs: Number(ready[1]), totalMs, peakMb }
}

/** Updates the peak resident memory of a process and its descendants. */
function recordPeaks(pid: number, peaks: Map<number, number>): void {
  try {
    const peak = peakMegabytes(pid)
    // Keep the latest value, because a child reports its parent's memory until it calls exec.
    if (Number.isFinite(peak)) peaks.set(pid, peak)
    for (const thread of readdirSync(`/proc/${pid}/task`)) {
      const children = readFileSync(`/proc/${pid}/task/${thread}/children`, 'utf8')
      for (const child of children.match(/\d+/g) ?? []) recordPeaks(Number(child), peaks)
    }
  } catch (error) {
    // The process or one of its threads has just exited.
    if (!['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code!)) throw error
  }
}
