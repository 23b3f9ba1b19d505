// The fixture for hand-over tests: a `samsa cluster` that is driven through its command line, an
// Apache Kafka distribution to hand it over to, and optionally TLS, SASL, ACLs and a quota.
import { spawn } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { systemClock } from '../../../../base/clock.ts'
import { KAFKA_VERSION } from '../../../../base/kafka-version.ts'
import { systemRandom } from '../../../../base/random.ts'
import { Metadata } from '../../../../protocol/api/03-metadata.ts'
import { CreateAcls } from '../../../../protocol/api/30-create-acls.ts'
import { DescribeClientQuotas } from '../../../../protocol/api/48-describe-client-quotas.ts'
import { AlterClientQuotas } from '../../../../protocol/api/49-alter-client-quotas.ts'
import { errors } from '../../../../protocol/errors.ts'
import { checkHealth } from '../../../../src/cli/cluster/hand-over/survey.ts'
import type { LauncherStatus } from '../../../../src/cli/cluster/launcher.ts'
import { apacheProcesses, settingsArgument } from '../../../../src/platform/process-table.ts'
import { signalTo } from '../../../../src/platform/signals.ts'
import { bootstrapOf } from '../../../../src/cli/shared/connection.ts'
import { type Client, connectClient } from '../../../../src/client/index.ts'
import { parseProperties } from '../../../../base/properties.ts'
import type { Network } from '../../../../src/net/network.ts'
import { tcpNetwork } from '../../../../src/net/tcp-network.ts'
import { clientSecurity } from '../../../../src/security/client-security.ts'
import { securedNetwork } from '../../../../src/security/secured-network.ts'
import { freePorts } from '../../../support/port.ts'
import { securedLogin } from '../secured.ts'
import { nodeLogs } from '../samsa-cluster.ts'
import type { Trial } from '../trial.ts'
import { poll, sleep, until } from '../../../support/until.ts'
import { killOnExit, localEnvironment } from '../../../support/subprocess.ts'
import { createTopics } from '../../../../src/client/admin/topics.ts'
import { type Release, SMALL_JVM, unpack } from './distribution.ts'

export const TOPICS = ['in', 'out', 'counts']
export const PARTITIONS = 3
/** The timeout is long because the machine may be busy. */
export const PATIENCE_MS = 900_000
const QUOTA = 5_000_000
const SAMSA = [process.execPath, path.resolve('bin', 'samsa')]
const FEW = ['offsets.topic', 'transaction.state.log', 'share.coordinator.state.topic'].map(
  (name) => `${name}.num.partitions=3`,
)

export interface SceneOptions {
  readonly release?: Release
  readonly isSecure?: boolean
  /** The data directory, and the command prefix that enters the namespace where it is mounted. */
  readonly place?: { readonly directory: string; readonly enter: readonly string[] }
}

/** A running command. */
export interface Running {
  /** Returns the standard output and standard error printed so far. */
  printed(): string
  /** Resolves with the exit code. */
  readonly ended: Promise<number | null>
  /** Resolves when the command has printed `text`. Rejects if it exits first. */
  says(text: string): Promise<void>
  signal(name: NodeJS.Signals): void
}

export class Scene {
  readonly home: string
  readonly directory: string
  /** The folder of the Apache Kafka distribution. */
  readonly kafka: string
  readonly release: Release
  port = 0
  /** The properties files for clients and for the administrator. Undefined without SASL. */
  clientFile: string | undefined
  adminFile: string | undefined
  readonly #trial: Trial
  readonly #options: SceneOptions

  constructor(trial: Trial, options: SceneOptions = {}) {
    this.#trial = trial
    this.#options = options
    this.home = trial.directory()
    this.directory = options.place?.directory ?? path.join(this.home, 'cluster')
    trial.watchLogs(() => nodeLogs(this.directory))
    this.kafka = path.join(this.home, 'kafka')
    this.release = options.release ?? KAFKA_VERSION
    unpack(this.kafka, this.release)
    // Apache Kafka nodes outlive the process that started them.
    const endApache = (): void => {
      for (const each of apacheProcesses()) {
        const file = settingsArgument(each)
        const isOurs = [this.home, this.directory].some((place) => file.startsWith(`${place}/`))
        if (isOurs) signalTo(each.pid, 'SIGKILL')
      }
    }
    process.once('exit', endApache)
    trial.after(async () => {
      endApache()
      process.off('exit', endApache)
      // Wait until the nodes that exit with their launcher have stopped using the directory.
      await sleep(3000)
    })
  }

  /** Starts three Samsa nodes at the feature levels of `release`, and creates the topics. */
  async start(): Promise<Running> {
    const level = `samsa.release.version=${this.release.replace(/\.\d+$/, '')}`
    const set = [...FEW, level, ...(this.#options.isSecure === true ? await this.#secure() : [])]
    this.port = await freePorts(SPAN + 1)
    const words = ['start', '--port', `${this.port}`, '--no-console']
    const launcher = this.begin([...words, ...set.flatMap((each) => ['--set', each])])
    await launcher.says('nodes are ready')
    await this.withClient(await this.brokers(), this.adminFile, async (client) => {
      const topics = TOPICS.map((name) => ({ name, numPartitions: PARTITIONS }))
      await createTopics(client, topics)
      if (this.adminFile !== undefined) await setRules(client)
    })
    return launcher
  }

  async #secure(): Promise<string[]> {
    const before = { ...process.env }
    const { set } = await securedLogin(this.home)
    // Remove the variables that securedLogin added, because the next scene may not use SASL.
    for (const name of Object.keys(process.env)) if (!(name in before)) delete process.env[name]
    this.clientFile = path.join(this.home, 'client.properties')
    this.adminFile = path.join(this.home, 'admin.properties')
    const ofClient = readFileSync(this.clientFile, 'utf8')
    writeFileSync(
      this.adminFile,
      ofClient.replace('"alice"', '"node"').replace('"secret"', '"between"'),
    )
    const authorizer = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'
    return [...set, `authorizer.class.name=${authorizer}`, 'super.users=User:node']
  }

  /** Starts `samsa cluster WORDS`. */
  begin(words: readonly string[], variables: NodeJS.ProcessEnv = {}): Running {
    const login = this.adminFile === undefined ? [] : ['--command-config', this.adminFile]
    return this.samsa(['cluster', ...words, '--data-dir', this.directory, ...login], variables)
  }

  samsa(words: readonly string[], variables: NodeJS.ProcessEnv = {}): Running {
    return this.program([...(this.#options.place?.enter ?? []), ...SAMSA, ...words], variables)
  }

  program([name, ...words]: readonly string[], variables: NodeJS.ProcessEnv = {}): Running {
    const env = { ...localEnvironment(), ...SMALL_JVM, ...variables }
    const child = spawn(name!, words, { env, stdio: ['ignore', 'pipe', 'pipe'] })
    killOnExit(child)
    let printed = ''
    let hasEnded = false
    for (const output of [child.stdout, child.stderr]) {
      output.setEncoding('utf8').on('data', (text: string) => (printed += text))
    }
    const ended = new Promise<number | null>((resolve) => child.once('close', resolve))
    void ended.then(() => (hasEnded = true))
    this.#trial.after(() => void child.kill('SIGKILL'))
    return {
      printed: () => printed,
      ended,
      signal: (signal) => void child.kill(signal),
      async says(text) {
        await until(`'${text}'`, PATIENCE_MS, () => hasEnded || printed.includes(text))
        if (!printed.includes(text)) throw new Error(`${words.join(' ')} ended with:\n${printed}`)
      },
    }
  }

  /** Runs `samsa cluster WORDS` to completion and returns its output. Rejects if it fails. */
  async run(...words: readonly string[]): Promise<string> {
    return succeeded(this.begin(words))
  }

  async status(): Promise<LauncherStatus> {
    return (JSON.parse(await this.run('status', '--json')) as { status: LauncherStatus }).status
  }

  async brokers(): Promise<string> {
    return (await this.status()).nodes.map(({ address }) => address).join(',')
  }

  async expectPrograms(what: string, expected: readonly ('samsa' | 'apache')[]): Promise<void> {
    const found = (await this.status()).nodes.map(({ program, state }) => `${program} ${state}`)
    const names = { samsa: 'Samsa', apache: `Apache Kafka ${this.release}` }
    this.#trial.equal(
      what,
      found,
      expected.map((each) => `${names[each]} running`),
    )
  }

  /** Resolves with the active controller when all nodes are in sync. */
  async whole(): Promise<number> {
    const reach = { network: await networkOf(this.adminFile), clock: systemClock() }
    const status = await this.status()
    const check = () => checkHealth(reach, status)
    const standing = await poll(PATIENCE_MS, check, (one) => 'controller' in one, 500)
    if ('controller' in standing) return standing.controller
    throw new Error(standing.lack)
  }

  /** Checks that each broker enforces the ACLs and knows the quota. */
  async expectRules(brokers: string): Promise<void> {
    if (this.adminFile === undefined) return
    const found: unknown[] = []
    for (const broker of brokers.split(',')) {
      const request = { topics: [{ name: 'forbidden' }], allowAutoTopicCreation: true }
      const { topics } = await this.withClient(broker, this.clientFile, (client) =>
        client.send(Metadata, request),
      )
      const { entries } = await this.withClient(broker, this.adminFile, (client) =>
        client.send(DescribeClientQuotas, { components: [], strict: false }),
      )
      found.push([topics[0]?.errorCode, entries?.[0]?.values[0]?.value])
    }
    const expected = brokers.split(',').map(() => [errors.TOPIC_AUTHORIZATION_FAILED, QUOTA])
    this.#trial.equal('each node obeys the ACLs and has the quota', found, expected)
  }

  async withClient<Value>(
    brokers: string,
    file: string | undefined,
    send: (client: Client) => Promise<Value>,
  ): Promise<Value> {
    const network = await networkOf(file)
    const client = await connectClient({
      network,
      clock: systemClock(),
      bootstrap: bootstrapOf(brokers),
    })
    try {
      return await send(client)
    } finally {
      await client.close()
    }
  }
}

/** Waits for the command to exit and returns its output. Rejects if the exit code is not 0. */
export async function succeeded(command: Running): Promise<string> {
  const code = await command.ended
  if (code !== 0) throw new Error(`exit code ${code}:\n${command.printed()}`)
  return command.printed()
}

async function networkOf(file: string | undefined): Promise<Network> {
  if (file === undefined) return tcpNetwork()
  const entries = parseProperties(readFileSync(file, 'utf8'))
  const properties = new Map(entries.map(({ name, value }) => [name, value]))
  const security = await clientSecurity(properties, (name) => readFileSync(name))
  return securedNetwork(tcpNetwork(), security, { clock: systemClock(), random: systemRandom() })
}

const [TOPIC, GROUP, TRANSACTIONAL_ID] = [2, 3, 5]
const [LITERAL, PREFIXED] = [3, 4]
const [ALL, ALLOW] = [2, 3]

async function setRules(client: Client): Promise<void> {
  const resources = [
    ...[...TOPICS, 'streams-'].map((name) => [TOPIC, name, PREFIXED] as const),
    [GROUP, '*', LITERAL] as const,
    [TRANSACTIONAL_ID, '*', LITERAL] as const,
  ]
  const creations = resources.map(([resourceType, resourceName, resourcePatternType]) => {
    const entry = { principal: 'User:alice', host: '*', operation: ALL, permissionType: ALLOW }
    return { resourceType, resourceName, resourcePatternType, ...entry }
  })
  await client.send(CreateAcls, { creations })
  const entity = [{ entityType: 'user', entityName: 'alice' }]
  const ops = [{ key: 'producer_byte_rate', value: QUOTA, remove: false }]
  await client.send(AlterClientQuotas, { entries: [{ entity, ops }], validateOnly: false })
}

/** Each node uses one port for clients, and the port 100 above it for its controller. */
export const SPAN = 103
