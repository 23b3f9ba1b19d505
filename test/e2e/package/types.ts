// The declarations of the packed package, as the compilers of its users read them: every entry, both kinds
// of module, every way to look a module up. `npx tsx test/e2e/package/types.ts` (npm run verify types) asks old
// releases of TypeScript, which it fetches, too; .ci/run asks the one of this repository. Arguments such
// as `5.0 latest` select releases. `latest` comes with the newest @types/node.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { programOutput } from '../../support/program.ts'
import { packSamsa } from './pack.ts'

/** A wrong argument has to be an error: types that are not found are `any`. */
const PROGRAM = `
import { createLogger, startBroker, StartFailure, type RunningBroker } from 'samsa'
import { buildBatch, Codecs, decode, encode, Metadata } from 'samsa/protocol'
import { nodeFileSystem, TailCache, type LogOptions } from 'samsa/storage'
import * as streams from 'samsa/streams'
import { startKafka, type KafkaRecord, type TestKafka } from 'samsa/testing'
import { useKafka } from 'samsa/testing/jest'
import 'samsa/testing/node'
import 'samsa/testing/remote'
import 'samsa/testing/vitest'

export async function main(): Promise<number> {
  const broker: RunningBroker = await startBroker({ memory: true, port: 0 })
  const body: Uint8Array = encode(Metadata.request, 1, { topics: [{ name: 'orders' }] })
  const names: (string | null)[] = decode(Metadata.request, 1, body).topics!.map(({ name }) => name)
  const batch: Uint8Array = buildBatch([{ timestamp: 0, key: null, value: body }], {}, new Codecs())
  const options: Partial<LogOptions> = { fs: nodeFileSystem(), tail: new TailCache(batch.length) }
  await Promise.all(['a', 'b'].map(options.fs!.lock, options.fs))
  await broker.stop()
  const kafka: TestKafka = await startKafka({ topics: { orders: 3 } })
  const record: KafkaRecord = await kafka.waitFor('orders', ({ key }) => key === 'a')
  const acks: number[] = kafka.requests('Produce').map((request) => request.body.acks)
  kafka.faults.add({ api: 'Produce', then: { error: 'NOT_ENOUGH_REPLICAS' } })
  await kafka.clock.advance('7d')
  await Promise.resolve('an ignored argument').then(kafka.reset.bind(kafka))
  await kafka.reset({ finished: true })
  await kafka.reset.call(kafka)
  await kafka.reset.call(kafka, { finished: true })
  return broker.listeners[0]!.port + names.length + acks.length + record.offset + Object.keys(options).length
}

// @ts-expect-error
startBroker({ memory: 'yes' })
// @ts-expect-error
encode(Metadata.request, 1, { topics: 1 })
// @ts-expect-error
new TailCache('much')
// @ts-expect-error
streams.nothing
// @ts-expect-error
useKafka({ topics: 'orders' })
export const others = [createLogger, StartFailure]
`

interface Way {
  readonly files: readonly string[]
  readonly options: Record<string, string>
  /** Releases from this one on do not have it any more. */
  readonly until?: number
}

const WAYS: readonly Way[] = [
  { files: ['main.mts', 'main.cts'], options: { module: 'nodenext' } },
  {
    files: ['main.ts'],
    options: { module: 'esnext', moduleResolution: 'bundler', target: 'esnext' },
  },
  // ts-jest, and every older project.
  { files: ['main.ts'], options: { module: 'commonjs', moduleResolution: 'node' }, until: 6 },
]

/** `home` has samsa and @types/node in its node_modules; `typescript` is the compiler's directory. */
export async function checkTypes(home: string, typescript: string): Promise<string> {
  const { version } = JSON.parse(readFileSync(path.join(typescript, 'package.json'), 'utf8'))
  for (const { files, options, until = Infinity } of WAYS) {
    if (parseInt(version, 10) >= until) continue
    for (const file of files) writeFileSync(path.join(home, file), PROGRAM)
    const compilerOptions = {
      target: 'es2022',
      ...options,
      lib: [options['target'] ?? 'es2022'],
      types: ['node'],
      strict: true,
      noEmit: true,
      skipLibCheck: false,
    }
    writeFileSync(path.join(home, 'tsconfig.json'), JSON.stringify({ compilerOptions, files }))
    const words = [path.join(typescript, 'bin', 'tsc'), '-p', home]
    try {
      await programOutput(process.execPath, words)
    } catch (error) {
      throw new Error(`TypeScript ${version}, ${files.join(' ')}, ${JSON.stringify(options)}`, {
        cause: error,
      })
    }
  }
  return version
}

const RELEASES = ['latest', '5.0', '5.6', '5.9']

async function main(): Promise<void> {
  const scratch = mkdtempSync(path.join(tmpdir(), 'samsa-types-'))
  process.on('exit', () => rmSync(scratch, { recursive: true, force: true }))
  const modules = path.join(scratch, 'node_modules')
  writeFileSync(path.join(scratch, 'package.json'), '{ "private": true }\n')
  const versions = process.argv.length > 2 ? process.argv.slice(2) : RELEASES
  const install = ['install', '--no-audit', '--no-fund', '--fetch-retries=5', packSamsa(scratch)]
  for (const version of versions) {
    const nodeTypes = `@types/node@${version === 'latest' ? version : 20}`
    await programOutput('npm', [...install, `typescript@${version}`, nodeTypes], {
      cwd: scratch,
      timeoutMs: 600_000,
    })
    const found = await checkTypes(scratch, path.join(modules, 'typescript'))
    process.stdout.write(`ok  TypeScript ${found}, ${nodeTypes}\n`)
  }
}

if (process.argv[1] === import.meta.filename) await main()
