// Builds the worker programs and returns the commands that start them.
import path from 'node:path'
import { build } from 'esbuild'
import { fetched } from '../../test/e2e/real-clients/fetched.ts'
import { mavenLibs } from '../../test/e2e/real-clients/maven.ts'
import { runProgram } from '../../test/support/program.ts'

export type Program =
  | 'samsa-streams'
  | 'samsa-streams-before'
  | 'kafka-streams'
  | 'samsa-client'
  | 'kafkajs-client'
  | 'schemas'

/** Without a limit, a JVM may take a quarter of the machine's memory before it collects much. */
export const JAVA_HEAP_MB = 512

const WORKERS = path.resolve('bench', 'libraries', 'workers')
export const KAFKA_STREAMS_POM = path.join(WORKERS, 'kafka-streams', 'pom.xml')
/** The bundles are inside the package, so that they find its dependencies and its native module. */
const BUNDLES = path.resolve('.cache', 'bench')

/** Returns the command and its arguments. `home` is a directory for temporary files. */
export async function commandOf(program: Program, home: string): Promise<[string, string[]]> {
  if (program !== 'kafka-streams') return [process.execPath, [await bundled(program)]]
  const classPath = kafkaStreamsClassPath()
  return [
    'java',
    [`-Xmx${JAVA_HEAP_MB}m`, `-Djava.io.tmpdir=${home}`, '-cp', classPath, 'StreamsWorker'],
  ]
}

/** Compiles in advance, because Java's source launcher would keep the compiler in memory. */
export function kafkaStreamsClassPath(): string {
  const jars = path.join(mavenLibs('bench-kafka-streams', KAFKA_STREAMS_POM), '*')
  const source = path.join(WORKERS, 'kafka-streams', 'StreamsWorker.java')
  const classes = fetched('bench-streams-worker', [source, KAFKA_STREAMS_POM], (fresh) => {
    runProgram('javac', ['-proc:none', '-cp', jars, '-d', fresh, source])
  })
  return `${classes}${path.delimiter}${jars}`
}

/**
 * Bundles a worker, so that it runs without a TypeScript loader. samsa/streams is loaded from dist/,
 * as in a user's application. The client has no public entry point, so it is bundled from its source.
 */
async function bundled(program: Program): Promise<string> {
  const outfile = path.join(BUNDLES, `${program}.mjs`)
  const isBefore = program === 'samsa-streams-before'
  const checkout = isBefore ? process.env['BENCH_BEFORE']! : '.'
  const streams = { path: path.resolve(checkout, 'dist', 'streams.js'), external: true }
  await build({
    entryPoints: [path.join(WORKERS, `${isBefore ? 'samsa-streams' : program}.ts`)],
    outfile,
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    packages: 'external',
    logLevel: 'warning',
    plugins: [
      {
        name: 'built-streams',
        setup: (bundler) =>
          bundler.onResolve({ filter: /\/src\/addons\/streams\/index\.ts$/ }, () => streams),
      },
    ],
  })
  return outfile
}
