// Checks CA rotation. Three nodes that use TLS between them switch to a new CA by following the
// steps in docs/guides/security.md, and one node is restarted after each step. librdkafka produces
// with acks=all throughout, and a console that was started beforehand must stay connected.
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import type { Cluster } from '../../apache-kafka/cluster.ts'
import { stablePort } from '../../../support/port.ts'
import { programOutput } from '../../../support/program.ts'
import { issue } from '../../../support/test-ca.ts'
import { send, createTopics, list } from '../single-requests.ts'
import { Child } from '../child.ts'
import { acknowledged, compare, stored } from '../ledger.ts'
import { PYTHON, requireKcat, requirePython } from '../prepare.ts'
import type { Trial } from '../trial.ts'
import { reached, until } from '../../../support/until.ts'

export const ROTATION = 'a new authority'

const IDS = [1, 2, 3]
const TOPIC = 'rotation'
const PARTITIONS = 3
const HEAL_MS = 60_000
/** Writes may pause this long, because partition leaders move at each restart. */
const LONGEST_PAUSE_MS = 5000
const WAYS = ['files', 'files, and AlterConfigs of the same path', 'AlterConfigs'] as const

type Way = (typeof WAYS)[number]
type Store = 'keystore' | 'truststore'

const [OLD, NEW] = [issue('old authority'), issue('new authority')]
const STEPS: readonly { name: string; store: Store; text: (id: number) => string }[] = [
  { name: 'both trusted', store: 'truststore', text: () => OLD.certificate + NEW.certificate },
  { name: 'new keys', store: 'keystore', text: (id) => issue(`node ${id}`, { by: NEW }).store },
  { name: 'only the new one trusted', store: 'truststore', text: () => NEW.certificate },
]
/** A pseudo node ID for the console, which has a keystore and a truststore like the nodes. */
const CONSOLE = 0

export async function checkRotation(trial: Trial): Promise<void> {
  requirePython('confluent_kafka', 'python3-confluent-kafka')
  requireKcat()
  for (const way of WAYS) await rotate(trial, way)
}

async function rotate(trial: Trial, way: Way): Promise<void> {
  const nodes = await Nodes.start(trial)
  await createTopics(nodes.plain(1), [TOPIC], PARTITIONS, { 'min.insync.replicas': '2' })
  const brokers = IDS.map((id) => `127.0.0.1:${nodes.plain(id).port}`).join(',')
  const words = [
    'test/e2e/real-clients/python/ledger.py',
    brokers,
    TOPIC,
    `${PARTITIONS}`,
    '150',
    'none',
  ]
  const writer = new Child(trial, 'ledger.py', PYTHON, words)
  await writer.first('acknowledged', HEAL_MS)
  const longestPause = watchPauses(trial, writer)
  const page = await startConsole(trial, nodes)
  for (const [i, { name, store, text }] of STEPS.entries()) {
    writeFileSync(nodes.file(CONSOLE, store), text(CONSOLE))
    for (const id of IDS) await nodes.change(id, way, store, text(id))
    await nodes.restart(IDS[i]!)
    const isWhole = await reached(HEAL_MS, () => nodes.areInSync(IDS[i]!))
    trial.expect(`by ${way}, ${name}: all replicas are in sync after a restart`, isWhole)
    const before = acknowledged(writer).length
    const partitions = () =>
      new Set(
        acknowledged(writer)
          .slice(before)
          .map(([, index]) => index),
      )
    const goesOn = await reached(HEAL_MS, () => partitions().size === PARTITIONS)
    trial.expect(`by ${way}, ${name}: each partition is written`, goesOn)
  }
  const pauseMs = longestPause()
  trial.figure('longest time without an acknowledgement for a partition, ms', pauseMs)
  trial.bound(`by ${way}: writes never stop`, pauseMs < LONGEST_PAUSE_MS, pauseMs)
  trial.expect(`by ${way}: the console reads on`, await reached(HEAL_MS, () => page.reads()))
  await writer.signal('SIGTERM')
  trial.figure('records acknowledged', acknowledged(writer).length)
  trial.equal(
    `by ${way}: no write failed or is left`,
    writer.of('failed').length + Number(writer.of('done')[0]?.['left']),
    0,
  )
  const found = stored({ bootstrap: nodes.plain(1) }, TOPIC, 'value')
  trial.equal(`by ${way}: each is there once`, compare(acknowledged(writer), found), {
    missing: [],
    twice: [],
    disordered: [],
  })
  await page.child.kill()
  await nodes.kill()
}

/**
 * Returns a function that gives the longest time so far, in milliseconds, that any partition has
 * gone without an acknowledgement.
 */
function watchPauses(trial: Trial, writer: Child): () => number {
  const lastAt = Array.from({ length: PARTITIONS }, () => performance.now())
  let [seen, longest] = [0, 0]
  const timer = setInterval(() => {
    const now = performance.now()
    longest = Math.max(longest, now - Math.min(...lastAt))
    const entries = acknowledged(writer)
    for (const [, partition] of entries.slice(seen)) lastAt[partition] = now
    seen = entries.length
  }, 20)
  trial.after(() => clearInterval(timer))
  return () => Math.round(longest)
}

/**
 * Starts a console. Each node is later restarted once, so none of the console's original
 * connections survives to the end.
 */
async function startConsole(trial: Trial, nodes: Nodes) {
  const port = await stablePort()
  const properties = nodes.file(CONSOLE, 'properties')
  writeFileSync(properties, ['security.protocol=SSL', ...nodes.stores(CONSOLE)].join('\n'))
  const at = ['-b', `127.0.0.1:${nodes.ports.get(1)!.internal}`, '--command-config', properties]
  const words = [
    'SAMSA_TOKEN=rotation',
    process.execPath,
    'bin/samsa',
    'console',
    '--port',
    `${port}`,
    ...at,
  ]
  const child = new Child(trial, 'samsa console', 'env', words)
  const reads = async (): Promise<boolean> => {
    const headers = { 'content-type': 'application/json', authorization: 'Bearer rotation' }
    const request = { method: 'POST', headers, body: '{}' }
    const response = await fetch(`http://127.0.0.1:${port}/api/topics`, request).catch(
      () => undefined,
    )
    return response?.ok === true && (await response.text()).includes(TOPIC)
  }
  if (!(await reached(HEAL_MS, reads))) throw new Error(`no console: ${child.complaints()}`)
  return { child, reads }
}

class Nodes {
  readonly ports = new Map<number, { plain: number; internal: number; controller: number }>()
  readonly #trial: Trial
  readonly #directory: string
  readonly #running = new Map<number, Cluster>()
  #files = 0

  private constructor(trial: Trial) {
    this.#trial = trial
    this.#directory = trial.directory()
  }

  static async start(trial: Trial): Promise<Nodes> {
    const nodes = new Nodes(trial)
    for (const id of IDS) {
      const [plain, internal, controller] = [
        await stablePort(),
        await stablePort(),
        await stablePort(),
      ]
      nodes.ports.set(id, { plain, internal, controller })
    }
    for (const id of [CONSOLE, ...IDS]) {
      writeFileSync(nodes.file(id, 'keystore'), issue(`node ${id}`, { by: OLD }).store)
      writeFileSync(nodes.file(id, 'truststore'), OLD.certificate)
    }
    for (const id of IDS) writeFileSync(nodes.file(id, 'properties'), nodes.#properties(id))
    await Promise.all(IDS.map((id) => nodes.#start(id)))
    return nodes
  }

  file(id: number, name: string): string {
    return path.join(this.#directory, `${id}.${name}`)
  }

  stores(id: number): string[] {
    return ['keystore', 'truststore'].map(
      (store) => `ssl.${store}.location=${this.file(id, store)}`,
    )
  }

  plain(id: number): { host: string; port: number } {
    return { host: '127.0.0.1', port: this.ports.get(id)!.plain }
  }

  async change(id: number, way: Way, store: Store, text: string): Promise<void> {
    const file = this.file(id, way === 'AlterConfigs' ? `${store}-${this.#files++}` : store)
    const { logFile } = this.#running.get(id)!
    const renewals = () => readFileSync(logFile, 'utf8').split('reloaded its TLS settings').length
    const before = renewals()
    writeFileSync(file, text)
    if (way === 'files') {
      await until(`node ${id} to reload its ${store}`, HEAL_MS, () => renewals() >= before + 2)
      return
    }
    const values = ['internal', 'controller'].map(
      (listener) => `listener.name.${listener}.ssl.${store}.location=${file}`,
    )
    const tool = [
      'bin/samsa',
      'kafka',
      'configs',
      '--bootstrap-server',
      `127.0.0.1:${this.plain(id).port}`,
    ]
    const change = ['--alter', '--broker', `${id}`, '--add-config', values.join(',')]
    await programOutput(process.execPath, [...tool, ...change])
  }

  async restart(id: number): Promise<void> {
    await this.#running.get(id)!.stop({ keep: true })
    await this.#start(id)
  }

  async kill(): Promise<void> {
    for (const node of this.#running.values()) await node.kill()
  }

  /**
   * Returns whether node `id` reports a full ISR for every partition. Callers ask the node that has
   * just restarted, because it has reloaded the metadata.
   */
  async areInSync(id: number): Promise<boolean> {
    const response = await send(this.plain(id), 'Metadata', 9, { topics: [{ name: TOPIC }] })
    const partitions = list(list(response, 'topics')[0]!, 'partitions')
    return partitions.length > 0 && partitions.every((one) => list(one, 'isrNodes').length === 3)
  }

  async #start(id: number): Promise<void> {
    this.#running.set(id, await this.#trial.broker({ properties: this.file(id, 'properties') }))
  }

  #properties(id: number): string {
    const { plain, internal, controller } = this.ports.get(id)!
    const voters = IDS.map((one) => `${one}@127.0.0.1:${this.ports.get(one)!.controller}`)
    const ports = { PLAINTEXT: plain, INTERNAL: internal, CONTROLLER: controller }
    const listeners = Object.entries(ports).map(([name, port]) => `${name}://127.0.0.1:${port}`)
    return [
      `node.id=${id}`,
      'process.roles=broker,controller',
      `log.dirs=${this.file(id, 'logs')}`,
      `listeners=${listeners.join(',')}`,
      'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,INTERNAL:SSL,CONTROLLER:SSL',
      'inter.broker.listener.name=INTERNAL',
      'controller.listener.names=CONTROLLER',
      `controller.quorum.voters=${voters.join(',')}`,
      'default.replication.factor=3',
      'ssl.client.auth=required',
      ...this.stores(id),
    ].join('\n')
  }
}
