// `npx tsx test/e2e/kafka-tools/scripts.ts startup [samsa|apache]` tests tools that are called while their
// broker is still starting, as in init containers. The scripts in bin/ run against
// `kafka-server-start.sh -daemon`, and Apache Kafka's tools run against Apache Kafka, with the same
// expectations. Apache Kafka requires Java 25 and Maven.
import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { KAFKA_VERSION } from '../../../base/kafka-version.ts'
import { formatStorage, serverProperties, startServer } from '../apache-kafka/node.ts'
import { stablePort } from '../../support/port.ts'
import { programOutput } from '../../support/program.ts'
import type { Tool } from './classes.ts'
import { count } from './compare.ts'
import { type Printed, printedBy, runTool } from './run-tool.ts'
import { scratch, type Side } from './sides.ts'

interface Launcher {
  readonly rounds: number
  /**
   * Formats the directory. Returns a function that starts the broker and resolves with a function
   * that stops it.
   */
  prepare(home: string, properties: string): Promise<() => Promise<() => Promise<unknown>>>
}

/** Neither is a UUID in Kafka's encoding. */
const CLUSTER_IDS = ['my-cluster', '3f2b8c1e-5a47-4d09-9c6b-7e1f0a2d4b58']
let formats = 0
const nextClusterId = (): string => CLUSTER_IDS[formats++ % CLUSTER_IDS.length]!

const SIDES: Readonly<Record<Side, Launcher>> = {
  Samsa: {
    rounds: 5,
    async prepare(home, properties) {
      await programOutput('bin/kafka-storage.sh', [
        'format',
        '-t',
        nextClusterId(),
        '-c',
        properties,
      ])
      // The stop script stops the brokers of its own folder, so this run gets a folder of its own.
      const bin = path.join(home, 'bin')
      mkdirSync(bin)
      const link = ['samsa', 'kafka-server-start.sh', 'kafka-server-stop.sh']
      await programOutput('ln', ['-s', ...link.map((name) => path.resolve('bin', name)), bin])
      return async () => {
        const override = ['--override', 'zookeeper.connect=localhost:2181']
        await programOutput(`${bin}/kafka-server-start.sh`, ['-daemon', properties, ...override])
        return async () => {
          while ((await printedBy([`${bin}/kafka-server-stop.sh`])).code === 0) await sleep(1000)
        }
      }
    },
  },
  Apache: {
    rounds: 1,
    async prepare(home, properties) {
      const node = { version: KAFKA_VERSION, home, properties, heapMegabytes: 256 } as const
      await formatStorage(node, nextClusterId(), [])
      return async () => {
        const server = await startServer(node)
        return () => server.kill()
      }
    },
  },
}

/** Throws for the first failure. `only` selects one side. */
export async function checkStartup(only: string): Promise<void> {
  for (const side of ['Samsa', 'Apache'] as const) {
    if (!side.toLowerCase().includes(only)) continue
    for (let round = 0; round < SIDES[side].rounds; round++) {
      await startsLate(side, round === 0)
      count(`${side}: the tools wait for a starting broker`)
    }
    await neverStarts(side)
    count(`${side}: the tools time out without a broker`)
  }
}

function run(side: Side, port: number, line: string, input?: string): Promise<Printed> {
  const [tool, ...words] = line.split(' ')
  const server = ['--bootstrap-server', `127.0.0.1:${port}`]
  return runTool(side, `kafka-${tool}` as Tool, [...server, ...words], { input })
}

/** With `hasHeadStart` several tools are already running when the broker is started. Otherwise one
 * is called as soon as the start script returns. */
async function startsLate(side: Side, hasHeadStart: boolean): Promise<void> {
  const home = mkdtempSync(path.join(scratch, 'node-'))
  const [port, controllerPort] = [await stablePort(), await stablePort()]
  const properties = path.join(home, 'server.properties')
  const config = { 'group.initial.rebalance.delay.ms': '0' }
  const settings = { dataDir: path.join(home, 'data'), port, controllerPort, config }
  writeFileSync(properties, serverProperties({ ...settings, standalone: false }))
  const start = await SIDES[side].prepare(home, properties)
  const create = (): Promise<Printed> => run(side, port, 'topics --create --topic orders')
  const early = hasHeadStart && [
    create(),
    run(side, port, 'console-producer --topic lines', 'hello\n'),
    run(
      side,
      port,
      'console-consumer --topic lines --from-beginning --max-messages 1 --timeout-ms 120000',
    ),
    run(side, port, 'consumer-groups --list --timeout 60000'),
  ]
  if (early) await sleep(3000)
  const stop = await start()
  try {
    const results = await Promise.all(early || [create()])
    for (const result of results) assert.equal(result.code, 0, JSON.stringify(result))
    assert.match(results[0]!.out, /^Created topic orders\.$/m)
    if (early) assert.match(results[2]!.out, /^hello$/m)
  } finally {
    await stop()
  }
}

async function neverStarts(side: Side): Promise<void> {
  const port = await stablePort()
  const config = path.join(scratch, 'admin.properties')
  writeFileSync(config, 'default.api.timeout.ms=4000\nrequest.timeout.ms=2000\n')
  for (const [line, minMs] of [
    [`topics --list --command-config ${config}`, 4000],
    ['consumer-groups --list --timeout 4000', 4000],
    ['broker-api-versions', 0],
  ] as const) {
    const start = performance.now()
    const result = await run(side, port, line)
    const ms = Math.round(performance.now() - start)
    process.stdout.write(`  ${line.split(' ')[0]}: exit code ${result.code} after ${ms} ms\n`)
    assert.ok(ms >= minMs, `${line} gave up after ${ms} ms`)
    // Apache's kafka-consumer-groups.sh prints its error and exits with 0.
    assert.ok(result.code === 1 || /^Error: /m.test(result.out), JSON.stringify(result))
  }
}
