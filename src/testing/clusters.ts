// The brokers behind one control port: the first, to which its port belongs, and further ones that
// tests start by a name. Each is a cluster of its own, with other records, groups, faults and time.
import { usageFailure } from '../config/start-failure.ts'
import type { Socket, SocketEvents } from '../net/network.ts'
import type { TestKafka } from './kafka.ts'
import { startBrokers } from './start-brokers.ts'
import { createKafkaOn, type StartKafkaOptions } from './start-kafka.ts'
import type { Started } from './started.ts'

/** Each takes some megabytes. */
const MOST_CLUSTERS = 100

export interface Cluster {
  readonly kafka: TestKafka
  /** Takes a connection that came to the port of another one. */
  accept(socket: Socket): SocketEvents | undefined
  /** The same for the port of its schema registry. */
  acceptAtRegistry(socket: Socket): SocketEvents | undefined
}

export class Clusters {
  readonly first: TestKafka
  readonly #usual: StartKafkaOptions
  readonly #others = new Map<string, Promise<Cluster>>()

  /** `usual` is what further clusters have unless they are started with something else. */
  constructor(first: TestKafka, usual: StartKafkaOptions = {}) {
    this.first = first
    this.#usual = usual
  }

  /** Resolves with the cluster of this name, which is started where there is none. Rejects with
   * StartFailure. */
  start(name: string, options: StartKafkaOptions = {}): Promise<Cluster> {
    const running = this.#others.get(name)
    if (running !== undefined) return running
    if (!/^[\w.-]{1,100}$/.test(name)) {
      const allowed = 'letters, digits, dots, hyphens and underscores'
      throw usageFailure(`The cluster's name is ${JSON.stringify(name)}: allowed are ${allowed}.`)
    }
    if (this.#others.size >= MOST_CLUSTERS) {
      throw usageFailure(`There are ${MOST_CLUSTERS} clusters already: stop some of them first.`)
    }
    const usual = this.#usual
    const topics = { ...usual.topics, ...options.topics }
    const config = { ...usual.config, ...options.config }
    const starting = started({ ...usual, ...options, topics, config })
    this.#others.set(name, starting)
    starting.catch(() => this.#others.delete(name))
    return starting
  }

  /** Throws StartFailure where there is none of this name. */
  named(name: string): Promise<Cluster> {
    const found = this.#others.get(name)
    if (found !== undefined) return found
    const names = [...this.#others.keys()].join(', ') || 'there is none'
    throw usageFailure(`There is no cluster ${name} (${names}): POST /clusters starts one.`)
  }

  async stop(name: string): Promise<void> {
    const { kafka } = await this.named(name)
    this.#others.delete(name)
    await kafka.stop()
  }

  list(): Promise<readonly { readonly name: string; readonly kafka: TestKafka }[]> {
    const all = Array.from(this.#others, async ([name, cluster]) => {
      return { name, kafka: (await cluster).kafka }
    })
    return Promise.all(all)
  }

  /** All but the first, which belongs to its owner. */
  async stopOthers(): Promise<void> {
    const all = [...this.#others.values()]
    this.#others.clear()
    await Promise.all(all.map(async (cluster) => (await cluster).kafka.stop()))
  }
}

async function started(options: StartKafkaOptions): Promise<Cluster> {
  let brokers: Started | undefined
  const kafka = createKafkaOn(async (checked) => {
    brokers = await startBrokers(checked)
    return brokers
  }, options)
  try {
    await kafka.start()
  } catch (error) {
    await kafka.stop()
    throw error
  }
  return {
    kafka,
    accept: (socket) => brokers!.instruments.network.accept(socket),
    acceptAtRegistry: (socket) => brokers!.registry?.accept(socket),
  }
}
