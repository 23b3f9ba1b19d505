// A broker with a registry, and the commands, the console and the control port that use it, all in
// this process.
import { systemClock } from '../../base/clock.ts'
import { seededRandom } from '../../base/random.ts'
import { Codecs } from '../../protocol/records/index.ts'
import { ClusterSession } from '../../src/addons/console/cluster-session.ts'
import { runCommand } from '../../src/cli/commands.ts'
import { consume, type ConsumedRecord } from '../../src/client/index.ts'
import { tcpNetwork } from '../../src/net/tcp-network.ts'
import { Clusters } from '../../src/testing/control-port/clusters.ts'
import { openControlPort } from '../../src/testing/control-port/control-port.ts'
import { startKafka } from '../../src/testing/index.ts'
import { fakeContext } from '../cli/fake-context.ts'
import { OTHER_SUBJECT, type SchemaFile, SCHEMAS, type TopicShape } from './generator.ts'

export type Bench = Awaited<ReturnType<typeof startBench>>

export interface Target extends TopicShape {
  readonly topic: string
}

interface CommandInput {
  readonly pipe?: string | Uint8Array
  /** Standard input, if it is redirected from a file. */
  readonly file?: string
  /** The files of the folder /seed. */
  readonly seed?: Readonly<Record<string, string>>
  readonly isOutputTerminal?: boolean
}

const TYPES = { avsc: 'AVRO', proto: 'PROTOBUF', json: 'JSON' }

export async function startBench() {
  const kafka = await startKafka({ schemaRegistry: true })
  const address = { host: '127.0.0.1', port: 0 }
  const port = await openControlPort({ clusters: new Clusters(kafka) }, address, '1')
  const network = tcpNetwork()
  const clock = systemClock()
  const session = new ClusterSession({
    bootstrap: [{ host: '127.0.0.1', port: Number(kafka.bootstrapServers.split(':')[1]) }],
    network,
    clock,
    random: seededRandom(1),
    fs: fakeContext().fs,
    startSearch: undefined,
    registry: { url: kafka.schemaRegistryUrl, network, clock },
    version: 'test',
    consoleCommand: '',
    firstRecord: '',
    isReadOnly: false,
    dataDirectories: [],
  })
  let topics = 0

  /** Resolves with the schema's ID. */
  async function register(subject: string, file: SchemaFile): Promise<number> {
    const response = await fetch(`${kafka.schemaRegistryUrl}/subjects/${subject}/versions`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ schema: SCHEMAS[file].text, schemaType: TYPES[file.split('.')[1]] }),
    })
    const text = await response.text()
    if (!response.ok) throw new Error(text)
    return JSON.parse(text).id
  }

  await register(OTHER_SUBJECT.name, OTHER_SUBJECT.file)
  return {
    kafka,
    session,
    controlUrl: `http://127.0.0.1:${port.address.port}`,
    register,
    /** Creates an empty topic and its subjects. */
    async create(shape: TopicShape): Promise<Target> {
      const topic = `t${topics++}`
      const { partitions, config = {} } = shape
      await kafka.createTopic(topic, { partitions, config })
      if (shape.key) await register(`${topic}-key`, shape.key)
      if (shape.value) await register(`${topic}-value`, shape.value)
      return { ...shape, topic }
    },
    /** Runs a command as under `samsa run`, so that it knows the registry. */
    async samsa(words: string[], { pipe = '', file, seed = {}, ...more }: CommandInput = {}) {
      async function* input() {
        yield Buffer.from(file ?? pipe)
      }
      const context = fakeContext({
        network: async () => network,
        clock,
        environment: {
          SAMSA_RUN_BOOTSTRAP_SERVERS: kafka.bootstrapServers,
          SAMSA_RUN_SCHEMA_REGISTRY_URL: kafka.schemaRegistryUrl,
        },
        input,
        ...more,
        ...(file !== undefined && { inputFile: input }),
      })
      for (const [name, text] of Object.entries(seed)) context.addFile(`/seed/${name}`, text)
      return { code: await runCommand(context, words), ...context.printed, fs: context.fs }
    },
    async records(topic: string): Promise<ConsumedRecord[]> {
      const found: ConsumedRecord[] = []
      for await (const batch of consume(await session.client(), topic, { codecs: new Codecs() }))
        found.push(...batch)
      return found.sort((a, b) => a.partition - b.partition || a.offset - b.offset)
    },
    async stop(): Promise<void> {
      await session.close()
      await port.stop()
      await kafka.stop()
    },
  }
}
