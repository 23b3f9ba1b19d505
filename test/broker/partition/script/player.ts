// Runs a script against real brokers and a real controller. ../interactions/README.md describes the
// commands and their output.
import assert from 'node:assert/strict'
import { Fetch } from '../../../../protocol/api/01-fetch.ts'
import { AlterPartition } from '../../../../protocol/api/56-alter-partition.ts'
import { controllerPort } from '../../../../src/simulation/cluster.ts'
import { ClusterHarness } from '../../../support/cluster-harness.ts'
import type { Play } from '../../../support/interactions.ts'
import { Clients, NO_TIMEOUT_MS } from './clients.ts'
import { CONTROLLER, Gate, type Held } from './gate.ts'
import { alterResult, alterText, brokerEpochs, fetchText } from './messages.ts'
import { controllerText, logOf, replicaTable, TOPIC } from './views.ts'

const CONTROLLER_ADDRESS = `127.0.0.1:${controllerPort(CONTROLLER)}`
const CONTROLLER_SETTINGS = [
  'process.roles=controller',
  `listeners=CONTROLLER://${CONTROLLER_ADDRESS}`,
]
const SETTINGS = [
  `controller.quorum.voters=${CONTROLLER}@${CONTROLLER_ADDRESS}`,
  // The leader responds to a Fetch at once, and a held request does not time out.
  'replica.fetch.wait.max.ms=0',
  `replica.socket.timeout.ms=${NO_TIMEOUT_MS}`,
  `request.timeout.ms=${NO_TIMEOUT_MS}`,
  // An idle controller writes no records, which makes waiting cheaper.
  'metadata.max.idle.interval.ms=0',
]
const STEP_MS = 100
/** Longer than a fetcher's backoff after an error. */
const MAX_BACKOFF_MS = 2000

export function newPlayer(): Play {
  let player: Player | undefined
  return (command) => {
    const [verb = '', ...words] = command.split(' ')
    if (player !== undefined) return player.play(verb, words)
    assert.equal(verb, 'cluster', 'a script starts with the command "cluster"')
    player = new Player(Number(words[0]), words.slice(1))
    return player.startCluster()
  }
}

class Player {
  readonly #ids: readonly number[]
  readonly #cluster: ClusterHarness
  readonly #clients: Clients
  readonly #gate = new Gate()
  /** The brokers whose AlterPartition requests are held back, each with the last one reported. */
  readonly #holding = new Map<number, Held<typeof AlterPartition> | undefined>()
  #delayedFetch: Held<typeof Fetch> | undefined
  #lastControllerText = ''
  #lines: string[] = []

  constructor(brokers: number, settings: readonly string[]) {
    this.#ids = Array.from({ length: brokers }, (_, i) => i + 1)
    this.#cluster = new ClusterHarness({
      voters: 0,
      set: [...SETTINGS, ...settings],
      setOf: (id) => (id === CONTROLLER ? CONTROLLER_SETTINGS : []),
    })
    this.#clients = new Clients(this.#cluster)
  }

  async startCluster(): Promise<string[]> {
    this.#cluster.boot(CONTROLLER)
    for (const id of this.#ids) this.#boot(id)
    for (const id of this.#ids) await this.#cluster.running(id)
    await this.#cluster.createTopic(TOPIC, this.#ids)
    await this.#report()
    return this.#lines
  }

  async play(verb: string, words: readonly string[]): Promise<string[]> {
    this.#lines = []
    const output = await this.#run(verb, words)
    if (Array.isArray(output)) this.#lines = this.#lines.concat(output)
    await this.#report()
    assert.deepEqual(this.#cluster.failures, [])
    return this.#lines
  }

  async #run(verb: string, words: readonly string[]): Promise<string[] | void> {
    const cluster = this.#cluster
    const id = Number(words[0])
    const option = (name: string): number | undefined => {
      const word = words.find((one) => one.startsWith(`${name}=`))
      return word === undefined ? undefined : Number(word.slice(name.length + 1))
    }
    switch (verb) {
      case 'produce':
        return this.#clients.produce(id, words[1]!, option('sequence'))
      case 'consume':
        return [this.#clients.consume(id, option('offset') ?? 0, option('epoch') ?? -1)]
      case 'fetch':
        for (const word of words) await this.#fetch(Number(word), 'arrives')
        return
      case 'fetch-and-lose':
        return this.#fetch(id, 'is lost')
      case 'delay-fetch':
        this.#delayedFetch = await this.#nextFetch(id)
        return
      case 'deliver-delayed-fetch':
        return this.#deliverDelayedFetch()
      case 'hold':
        return void this.#holding.set(id, undefined)
      case 'release':
        return void this.#holding.delete(id)
      case 'isolate':
        cluster.wires.cut(id, CONTROLLER)
        cluster.wires.cut(CONTROLLER, id)
        return this.#untilFenced(id, true)
      case 'reconnect':
        cluster.wires.restore(id, CONTROLLER)
        cluster.wires.restore(CONTROLLER, id)
        await this.#untilFenced(id, false)
        // Lets the broker's waiting requests reconnect too.
        return cluster.pass(STEP_MS)
      case 'stop':
        return cluster.stop(id)
      case 'start':
        this.#boot(id)
        await cluster.running(id)
        return
      case 'kill':
        await cluster.kill(id)
        return this.#untilFenced(id, true)
      case 'cut-power':
        await cluster.kill(id, (path) => (path.endsWith('.log') ? 'synced' : 'written'))
        return this.#untilFenced(id, true)
      case 'erase':
        return cluster.emptyDisk(id)
      case 'replace-disk':
        return cluster.replaceDisk(id)
      case 'elect':
        return this.#clients.electPreferred(id)
      case 'elect-unclean':
        return this.#clients.electUnclean(this.#ids.find((one) => cluster.node(one))!)
      case 'advance':
        return cluster.pass(Number(words[0]))
      case 'show':
        return [...replicaTable(cluster, this.#ids), ...this.#clients.losses()]
      case 'show-broker-epochs':
        return brokerEpochs(cluster, [...this.#holding.values()])
      default:
        throw new Error(`Unknown command ${verb}`)
    }
  }

  #boot(id: number): void {
    this.#cluster.boot(id)
    this.#gate.guard(id, this.#cluster.node(id)!.network)
  }

  #untilFenced(id: number, isFenced: boolean): Promise<void> {
    return this.#cluster.until(() => this.#cluster.metadata!.brokers.get(id)!.fenced === isFenced)
  }

  /** Waits for the broker's next Fetch, which may follow a backoff. */
  async #nextFetch(id: number): Promise<Held<typeof Fetch> | undefined> {
    for (let waitedMs = 0; waitedMs < MAX_BACKOFF_MS; waitedMs += STEP_MS) {
      const held = this.#gate.held(Fetch, id)
      if (held !== undefined) return held
      await this.#cluster.pass(STEP_MS)
    }
    this.#lines.push(`broker ${id} sends no Fetch`)
    return undefined
  }

  async #fetch(id: number, response: 'arrives' | 'is lost'): Promise<void> {
    const held = await this.#nextFetch(id)
    if (held === undefined) return
    const before = logOf(this.#cluster, id)
    held.deliver(response)
    await this.#cluster.settle()
    this.#lines.push(`${fetchText(held)}${response === 'is lost' ? ' (lost)' : ''}`)
    const removed = before.slice(logOf(this.#cluster, id).length)
    if (removed.length > 0) this.#lines.push(`broker ${id}: truncates ${removed.join(' ')}`)
    await this.#report()
  }

  /** The Fetch arrives on a connection of its own, because its sender has closed the original. */
  async #deliverDelayedFetch(): Promise<string[]> {
    const held = this.#delayedFetch!
    const sent = this.#cluster.link(held.to).send(Fetch, held.version, held.request)
    await this.#cluster.settle()
    return [fetchText({ ...held, response: sent.response })]
  }

  /** Delivers the AlterPartition requests that are not held back, and reports what has changed. */
  async #report(): Promise<void> {
    await this.#cluster.settle()
    for (const id of this.#ids) {
      const held = this.#gate.held(AlterPartition, id)
      if (held === undefined || this.#holding.get(id) === held) continue
      if (this.#holding.has(id)) {
        this.#holding.set(id, held)
        this.#lines.push(`${alterText(held)}: held back`)
        continue
      }
      held.deliver('arrives')
      await this.#cluster.settle()
      this.#lines.push(`${alterText(held)}: ${alterResult(held)}`)
    }
    const text = controllerText(this.#cluster)
    if (text !== this.#lastControllerText) this.#lines.push(text)
    this.#lastControllerText = text
    this.#lines = this.#lines.concat(this.#clients.endedWrites())
  }
}
