// A broker in this process with something of every kind that the scripts can change.
import assert from 'node:assert/strict'
import path from 'node:path'
import { systemClock } from '../../../base/clock.ts'
import { StreamsGroupHeartbeat } from '../../../protocol/api/88-streams-group-heartbeat.ts'
import { runKafkaTool } from '../../../src/cli/kafka-tools/tools.ts'
import { withClient } from '../../../src/cli/shared/connection.ts'
import { commitOffsets, committedOffsets } from '../../../src/client/index.ts'
import { type RunningBroker, startBroker } from '../../../src/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import {
  internal,
  subtopology,
  topologyOf,
} from '../../broker/coordinator/group/streams/topologies.ts'
import { fakeContext } from '../../cli/fake-context.ts'
import { stablePort } from '../../support/port.ts'

const MODULE = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
export const INPUT = 'a\nb\nc\n'
export const FILES = {
  EMPTY: '',
  SETTINGS: 'retention.ms=800000\n',
  PLAN: 't,0,1\n',
  OFFSETS: '{"version":1,"partitions":[{"topic":"u","partition":0,"offset":1}]}',
  MOVES: '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1]}]}',
  TOPICS: '{"version":1,"topics":[{"topic":"t"}]}',
  LOGIN:
    'security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n' +
    `sasl.jaas.config=${MODULE} username="admin" password="secret";\n`,
}
const SET_UP = [
  'topics --create --topic t --config retention.bytes=1000000',
  'topics --create --topic u',
  'topics --create --topic app-counts-changelog',
  'console-producer --topic t',
  'console-producer --topic u',
  'consumer-groups --reset-offsets --group g --group other --topic t --topic u --to-offset 2 --execute',
  'share-groups --reset-offsets --group shared --topic t --topic u --to-latest --execute',
  'client-metrics --alter --name m --interval 5000',
  'acls --add --topic t --topic u --allow-principal User:alice --allow-principal User:carol',
  'configs --alter --broker 1 --add-config leader.replication.throttled.rate=7000',
]
/** The `scripts` stage compares the output of these commands with Apache Kafka's. */
const STATE = [
  'topics --describe --exclude-internal',
  'get-offsets --exclude-internal-topics --time earliest',
  'get-offsets --exclude-internal-topics',
  'groups --list',
  ...['consumer', 'share'].map((type) => `${type}-groups --describe --all-groups`),
  ...['brokers', 'users', 'clients', 'users --entity-type clients', 'client-metrics'].map(
    (type) => `configs --describe --entity-type ${type}`,
  ),
  'acls --list',
  'features describe',
  'delegation-tokens --describe --owner-principal User:admin --command-config LOGIN',
]

export class Sandbox {
  readonly #broker: RunningBroker
  /** The replacements for the words in capitals. */
  readonly #values: Record<string, string>

  private constructor(broker: RunningBroker, values: Record<string, string>) {
    this.#broker = broker
    this.#values = values
  }

  /** `folder` is where the command lines expect FILES. */
  static async start(folder = '/files'): Promise<Sandbox> {
    const values: Record<string, string> = {}
    const listeners = ['BROKER', 'SECURED', 'CONTROLLER']
    for (const name of listeners) values[name] = `127.0.0.1:${await stablePort()}`
    for (const name of Object.keys(FILES)) values[name] = path.posix.join(folder, name)
    const config = {
      listeners: listeners.map((name) => `${name}://${values[name]}`).join(),
      'listener.security.protocol.map':
        'BROKER:PLAINTEXT,SECURED:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
      'inter.broker.listener.name': 'BROKER',
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.voters': `1@${values['CONTROLLER']}`,
      'sasl.enabled.mechanisms': 'PLAIN',
      'listener.name.secured.plain.sasl.jaas.config': `${MODULE} user_admin="secret";`,
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:admin;User:ANONYMOUS',
      'delegation.token.secret.key': 'secret',
      'group.initial.rebalance.delay.ms': '0',
      'offsets.topic.num.partitions': '1',
      'share.coordinator.state.topic.num.partitions': '1',
    }
    const sandbox = new Sandbox(await startBroker({ memory: true, config }), values)
    await sandbox.#fill()
    return sandbox
  }

  async #fill(): Promise<void> {
    for (const line of SET_UP) await this.#output(line)
    await withClient(this.context(), this.#values['BROKER'], async (client) => {
      const stateChangelogTopics = [internal('app-counts-changelog')]
      const topology = topologyOf(
        subtopology('0', { sourceTopics: ['t', 'u'], stateChangelogTopics }),
      )
      const member = { groupId: 'app', memberId: 'm', endpointInformationEpoch: 0 }
      const tasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] }
      const joining = { ...tasks, memberEpoch: 0, rebalanceTimeoutMs: 60_000, topology }
      for (const fields of [joining, { memberEpoch: -1 }] as object[]) {
        const response = await client.send(StreamsGroupHeartbeat, {
          ...member,
          memberEpoch: 0,
          ...fields,
        })
        assert.equal(response.errorCode, 0)
      }
      await commitOffsets(
        client,
        'app',
        new Map(['t', 'u'].map((name) => [name, new Map([[0, 2]])])),
      )
      this.#values['TOPIC_ID'] = (await client.metadata(['u'])).topics[0]!.topicId
    })
    const create = 'delegation-tokens --create --max-life-time-period -1 --command-config LOGIN'
    this.#values['HMAC'] = /\S{86}==/.exec(await this.#output(create))![0]
  }

  /** Returns the tool's name and its arguments, including the address to connect to. */
  words(line: string): string[] {
    const [, tool, rest, address] = /^(\S+)(.*?)( \S+ (?:BROKER|CONTROLLER))?$/.exec(line)!
    const server = address ?? ` --bootstrap-server ${line.includes('LOGIN') ? 'SECURED' : 'BROKER'}`
    // Only kafka-cluster expects the connection's options after its subcommand.
    const [, own, file = ''] = /^(.*?)( --command-config \S+)?$/.exec(rest!)!
    const whole = tool === 'cluster' ? tool + rest + server : tool + server + file + own
    return whole.split(' ').map((word) => this.#values[word] ?? word)
  }

  context() {
    const context = fakeContext({
      network: async () => tcpNetwork(),
      clock: systemClock(),
      input: async function* () {
        yield Buffer.from(INPUT)
      },
    })
    for (const [name, text] of Object.entries(FILES)) context.addFile(this.#values[name]!, text)
    return context
  }

  async #output(line: string): Promise<string> {
    const context = this.context()
    const code = await runKafkaTool(context, this.words(line))
    assert.equal(code, 0, `${line}: ${JSON.stringify(context.printed)}`)
    return context.printed.out
  }

  /** Describes the broker's state, without IDs, times and groups with generated names. */
  async state(): Promise<string[]> {
    const texts = await Promise.all(STATE.map((line) => this.#output(line)))
    // kafka-streams-groups shows offsets only for assigned tasks.
    const offsets = await withClient(this.context(), this.#values['BROKER'], (client) =>
      committedOffsets(client, 'app'),
    )
    for (const [topic, partitions] of offsets) texts.push(`app ${topic} ${partitions.get(0)}`)
    return texts
      .join('\n')
      // Prefix each indented line with the heading that it belongs to.
      .replace(/^(.*:)((?:\n[\t ].*)+)/gm, (_, heading, rest) =>
        rest.replaceAll('\n', `\n${heading}`),
      )
      .replace(/^\S{22} +\S{86}==|TopicId: \S+|Epoch: \d+|\d{4}-\d\d-\d\dT\d\d:\d\d/gm, '')
      .replace(/(?<=client-metric )\S{22}/g, 'ID')
      .split('\n')
      .map((line) => line.trim().replace(/\s+/g, ' '))
      .filter((line) => !/^$|^GROUP |(console|perf)-consumer-\d/.test(line))
      .sort()
  }

  stop(): Promise<void> {
    return this.#broker.stop()
  }
}
