// Runs the commands of one disturbance in this process. Their files and their own ports are in
// memory, and only their connections to Kafka use the cluster's network.
import assert from 'node:assert/strict'
import { seededRandom } from '../../../base/random.ts'
import { sleep } from '../../../base/retry.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { consume } from '../../../src/cli/consume/command.ts'
import { runExport } from '../../../src/cli/export/command.ts'
import { groups } from '../../../src/cli/groups/command.ts'
import { runKafkaTool } from '../../../src/cli/kafka-tools/tools.ts'
import { produce } from '../../../src/cli/produce/command.ts'
import { runSeed } from '../../../src/cli/seed/command.ts'
import { topics } from '../../../src/cli/topics/command.ts'
import { transactions } from '../../../src/cli/transactions/command.ts'
import { type Client, consume as read } from '../../../src/client/index.ts'
import { memoryNetwork } from '../../../src/net/memory-network.ts'
import type { Network } from '../../../src/net/network.ts'
import { MemoryFileSystem } from '../../../storage/fs/memory-fs.ts'
import { type FakeContext, fakeContext } from '../../cli/fake-context.ts'
import type { MatrixCluster } from './matrix.ts'

const COMMANDS = {
  consume,
  export: runExport,
  groups,
  kafka: runKafkaTool,
  produce,
  seed: runSeed,
  topics,
  transactions,
}
const PATIENCE_MS = 150_000

export class Scene {
  readonly cluster: MatrixCluster
  readonly admin: Client
  readonly name: string
  /** The topic of all readers. */
  readonly input: string
  readonly server: string
  readonly local: Network
  readonly fs: MemoryFileSystem
  readonly cleanUps: (() => unknown)[] = []
  /** Resolves when the input topic has the records of the current round. */
  inputWritten: Promise<unknown> = Promise.resolve()

  constructor(cluster: MatrixCluster, admin: Client, name: string) {
    const { clock } = cluster
    this.cluster = cluster
    this.admin = admin
    this.name = name
    this.input = `${name}-in`
    this.server = `127.0.0.1:${cluster.port}`
    this.local = memoryNetwork(clock)
    this.fs = new MemoryFileSystem({ defer: (run) => clock.endOfTurn(run), now: () => clock.now() })
  }

  /** Starts a command line. `ended` rejects with the last message unless the exit code is 0. */
  launch(line: string | ((context: FakeContext) => Promise<number>)) {
    const { clock, network } = this.cluster
    const stdin = new TransformStream<Uint8Array, Uint8Array>()
    const writer = stdin.writable.getWriter()
    const random = seededRandom(this.cleanUps.length)
    const context = fakeContext({
      clock,
      random,
      fs: this.fs,
      network: async () => network,
      input: () => stdin.readable,
    })
    const start = (): Promise<number> => {
      if (typeof line !== 'string') return line(context)
      const [name, ...words] = line.split(' ')
      return COMMANDS[name!](context, [...words, '--bootstrap-server', this.server])
    }
    const { printed } = context
    const ended = start().then((code) => assert(code === 0, printed.error || printed.out))
    const settled = ended.catch(() => undefined)
    const endInput = () => void writer.close().catch(() => undefined)
    this.cleanUps.push(() => (endInput(), context.signal('SIGINT'), settled))
    const type = (lines: string[]) =>
      void writer.write(Buffer.from(`${lines.join('\n')}\n`)).catch(() => undefined)
    return { printed, ended, type, endInput }
  }

  async run(line: string): Promise<string> {
    const { ended, printed } = this.launch(line)
    await ended
    return printed.out
  }

  /** Returns the values in those partitions of a topic that have a leader. */
  async read(topic: string, client = this.admin): Promise<string> {
    const found = (await client.metadata([topic])).topics[0]!.partitions
    const partitions = found.filter((one) => one.leaderId >= 0).map((one) => one.partitionIndex)
    let text = ''
    for await (const records of read(client, topic, { codecs: new Codecs(), partitions })) {
      for (const { value } of records) text += `${value}\n`
    }
    return text
  }

  /** Polls `isReached`, which may reject. Rejects if `running` settles first. */
  async until(what: string, isReached: () => Promise<boolean>, running?: Promise<unknown>) {
    const { clock } = this.cluster
    let failure: unknown
    void running?.then(
      () => (failure = new Error('Exited early with code 0')),
      (error) => (failure = error),
    )
    const end = clock.monotonic() + PATIENCE_MS
    while (!(await isReached().catch(() => false))) {
      if (failure !== undefined) throw failure
      assert(clock.monotonic() < end, `Timed out waiting for: ${what}`)
      await sleep(clock, 1000)
    }
  }

  /** Waits until the text of `look` contains all values. */
  sees(values: string[], look: () => string | Promise<string>, running?: Promise<unknown>) {
    const hasAll = (text: string) => values.every((value) => text.includes(value))
    return this.until(values.join(), async () => hasAll(await look()), running)
  }

  async close(): Promise<void> {
    await Promise.allSettled(this.cleanUps.map(async (cleanUp) => cleanUp()))
    await this.admin.close()
  }
}
