// `samsa run -- COMMAND` runs a command with an in-memory broker that lives as long as the command.
import { usageFailure } from '../../config/start-failure.ts'
import { createLogger } from '../../../base/logger.ts'
import { Clusters } from '../../testing/clusters.ts'
import { type ControlTarget, openControlPort } from '../../testing/control-port.ts'
import type { TestKafka } from '../../testing/kafka.ts'
import { createKafka, type SeededKafkaOptions } from '../../testing/start-kafka.ts'
import { type CommandDeclaration, parseArguments } from '../arguments.ts'
import { CONFIGURATION_OPTIONS } from '../shared/configuration.ts'
import type { CommandContext } from '../context.ts'
import { withProgramName } from '../shared/hints.ts'
import { LIKE_OPTION, likeSettings } from '../shared/like-option.ts'
import { parseTopicOption } from '../shared/topic-option.ts'
import { brokerForEach } from './broker-for-each.ts'
import { RUN_COMMAND_CONFIG, RUN_SERVERS } from './enclosing-run.ts'
import { loginVariables, type LoginVariables } from './login-variables.ts'
import { version } from '../version.ts'

export const runDeclaration = {
  name: 'run',
  summary:
    'Run a command, such as your tests, with a temporary in-memory broker. The command finds ' +
    'the broker in KAFKA_BOOTSTRAP_SERVERS',
  operands: ['--', 'COMMAND...'],
  options: {
    topic: {
      type: 'string',
      short: 't',
      multiple: true,
      value: 'NAME[:PARTITIONS]',
      doc:
        'Create a topic (repeatable, default: 1 partition). Resetting the broker through ' +
        'the control API deletes the records but keeps the topic',
    },
    seed: {
      type: 'string',
      value: 'DIR',
      doc:
        'Load a seed folder. Resetting the broker through the control API restores the seeded ' +
        'data',
    },
    brokers: { type: 'string', value: 'N', doc: 'Start a cluster of N brokers (default: 1)' },
    set: { ...CONFIGURATION_OPTIONS.set, doc: 'Set a broker configuration key (repeatable)' },
    like: LIKE_OPTION,
    user: {
      type: 'string',
      multiple: true,
      value: 'NAME:PASSWORD',
      doc:
        'Require SASL authentication and create this user (repeatable). The command gets the ' +
        'credentials in KAFKA_SASL_USERNAME and KAFKA_SASL_PASSWORD',
    },
    tls: {
      type: 'boolean',
      doc: 'Require TLS. The command gets the path of the CA certificate in KAFKA_SSL_CA_LOCATION',
    },
    'schema-registry': {
      type: 'boolean',
      doc: 'Also start a schema registry. The command gets its URL in SCHEMA_REGISTRY_URL',
    },
    shared: {
      type: 'boolean',
      doc: 'Share one broker among parallel test workers (default: one broker per worker)',
    },
  },
  examples: [
    'samsa run -- npm test',
    'samsa run --topic orders:3 -- pytest -x',
    'samsa run --user alice:secret --tls -- npm test',
  ],
} as const satisfies CommandDeclaration

export async function run(context: CommandContext, words: readonly string[]): Promise<number> {
  const end = words.indexOf('--')
  const command = end === -1 ? [] : words.slice(end + 1)
  if (command.length === 0) {
    throw usageFailure('Missing command. Pass it after --, for example: samsa run -- npm test')
  }
  const own = { ...runDeclaration, operands: [] }
  const { options } = parseArguments(own, words.slice(0, end))
  const kafkaOptions: SeededKafkaOptions = {
    topics: Object.fromEntries(
      options.topic.map(parseTopicOption).map(({ name, partitions }) => [name, partitions]),
    ),
    ...(options.seed !== undefined && { seed: options.seed }),
    config: Object.fromEntries([...options.set, ...likeSettings(options.like)].map(setting)),
    brokers: Number(options.brokers ?? 1),
    ...(options.user.length > 0 && { users: Object.fromEntries(options.user.map(userIn)) }),
    ...(options.tls && { tls: true }),
    ...(options['schema-registry'] && { schemaRegistry: true }),
    // Log only errors, because the terminal belongs to the command.
    log: createLogger({ level: 'error', clock: context.clock, write: context.error }),
  }
  const programs = options.shared ? undefined : await context.programs?.()
  const target: ControlTarget =
    programs === undefined
      ? { clusters: new Clusters(createKafka(kafkaOptions), kafkaOptions) }
      : brokerForEach(kafkaOptions, {
          programs,
          network: await context.network(),
          say: (sentence) =>
            context.error(`samsa: ${withProgramName(sentence, context.program)}\n`),
        })
  const kafka = target.clusters.first
  await kafka.start()
  let login: LoginVariables | undefined
  try {
    const control = await openControlPort(target, { host: '127.0.0.1', port: 0 }, version())
    try {
      const servers = kafka.bootstrapServers
      login = loginVariables(context, kafka.clientSettings())
      return await context.run(command, {
        ...context.environment,
        KAFKA_BOOTSTRAP_SERVERS: servers,
        BOOTSTRAP_SERVERS: servers,
        KAFKA_BROKERS: servers,
        ...login.variables,
        [RUN_SERVERS]: servers,
        [RUN_COMMAND_CONFIG]: login.variables['KAFKA_CLIENT_PROPERTIES'],
        ...(kafka.hasSchemaRegistry && registryVariables(kafka)),
        SAMSA_CONTROL_URL: `http://127.0.0.1:${control.address.port}`,
      })
    } finally {
      login?.forget()
      await control.stop()
      await target.clusters.stopOthers()
    }
  } finally {
    await kafka.stop()
  }
}

function registryVariables(kafka: TestKafka): Record<string, string> {
  const { 'sasl.username': user, 'sasl.password': password } = kafka.clientSettings().librdkafka
  return {
    SCHEMA_REGISTRY_URL: kafka.schemaRegistryUrl,
    ...(user !== undefined && { SCHEMA_REGISTRY_BASIC_AUTH_USER_INFO: `${user}:${password}` }),
  }
}

function setting(text: string): readonly [string, string] {
  const at = text.indexOf('=')
  if (at > 0) return [text.slice(0, at), text.slice(at + 1)]
  throw usageFailure(`Invalid value '${text}' for --set: expected KEY=VALUE.`)
}

/** Parses NAME:PASSWORD. The error message omits the value, because it contains a password. */
function userIn(text: string): readonly [string, string] {
  const at = text.indexOf(':')
  if (at > 0 && at < text.length - 1) return [text.slice(0, at), text.slice(at + 1)]
  throw usageFailure('Invalid value for --user: expected NAME:PASSWORD, such as alice:secret.')
}
