// Runs one topology per operator on random records, using Kafka Streams' TopologyTestDriver. The
// last step of `npm run golden` writes the output to test/golden/streams.
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { mavenLibs } from '../real-clients/maven.ts'
import { runProgram } from '../../support/program.ts'

const SOURCES = path.resolve('test/e2e/streams-operators')
const OUTPUT = path.resolve('test', 'golden', 'streams')
const RECORDS = 60

export function writeStreamsGolden(): void {
  const results = runInJava((names) => new Map(names.map((name, index) => [name, input(index)])))
  rmSync(OUTPUT, { recursive: true, force: true })
  mkdirSync(OUTPUT, { recursive: true })
  for (const [name, text] of results) writeFileSync(path.join(OUTPUT, `${name}.txt`), text)
  process.stdout.write(`wrote ${results.size} topologies\n`)
}

/**
 * Runs the topologies in Java and returns their transcripts. `inputsOf` receives the names of all
 * topologies and returns input lines keyed by NAME or NAME.SEED. The result has the same keys.
 */
export function runInJava(
  inputsOf: (names: readonly string[]) => ReadonlyMap<string, readonly string[]>,
): Map<string, string> {
  return withJava((java, work) => {
    const inputs = inputsOf(java('StreamsGolden').trim().split('\n'))
    const fileOf = (name: string) => path.join(work, `${name}.txt`)
    for (const [name, lines] of inputs) writeFileSync(fileOf(name), `${lines.join('\n')}\n`)
    java('StreamsGolden', work)
    return new Map(Array.from(inputs.keys(), (name) => [name, readFileSync(fileOf(name), 'utf8')]))
  })
}

/** Compiles this folder's Java programs. `use` gets a function that runs one, and a directory. */
export function withJava<T>(use: (java: (...words: string[]) => string, work: string) => T): T {
  const libs = path.join(mavenLibs('streams-golden', path.join(SOURCES, 'pom.xml')), '*')
  const work = mkdtempSync(path.join(tmpdir(), 'samsa-streams-'))
  try {
    const sources = readdirSync(SOURCES).filter((name) => name.endsWith('.java'))
    const files = sources.map((name) => path.join(SOURCES, name))
    runProgram('javac', ['-nowarn', '-cp', libs, '-d', work, ...files])
    const flags = [
      '-XX:TieredStopAtLevel=1',
      '-XX:+UseSerialGC',
      '-cp',
      work + path.delimiter + libs,
    ]
    const options = { timeoutMs: 3_600_000, showsStderr: true }
    return use((...words) => runProgram('java', [...flags, ...words], options), work)
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}

/**
 * Returns random input lines: records for two topics, some of them late or with a null key or
 * value, and occasional advances of the wall clock.
 */
export function input(seed: number): string[] {
  const random = seededRandom(seed)
  const pick = (from: readonly string[]) => from[randomBelow(random, from.length)]!
  const lines: string[] = []
  for (let i = 0, time = seed % 2 === 0 ? 20 : 0; i < RECORDS; i++) {
    time += randomBelow(random, 5) === 0 ? randomBelow(random, 25) : randomBelow(random, 3)
    const at = Math.max(0, time - (randomBelow(random, 3) === 0 ? randomBelow(random, 30) : 0))
    const key = pick(['k', 'l', 'x', 'yy', '-'])
    const value = pick(['k', 'l', 'x', 'yy', 'zzz', '-'])
    lines.push(['> ' + pick(['a', 'a', 'b']), at, key, value].join('\t'))
    if (randomBelow(random, 10) === 0) lines.push(`> wall\t${randomBelow(random, 30)}`)
  }
  return lines
}
