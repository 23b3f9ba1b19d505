// `samsa run -- COMMAND` runs a command with an in-memory broker that lives as long as the command.
import { usageFailure } from '../../config/start-failure.ts'
import { Clusters } from '../../testing/clusters.ts'
import { type ControlTarget, openControlPort } from '../../testing/control-port.ts'
import type { TestKafka } from '../../testing/kafka.ts'
import { createKafka } from '../../testing/start-kafka.ts'
import { type CommandDeclaration, parseArguments } from '../arguments.ts'
import type { CommandContext } from '../context.ts'
import { withProgramName } from '../shared/hints.ts'
import { TEST_BROKER_OPTIONS, testBrokerOptions } from '../shared/test-broker-options.ts'
import { brokerForEach } from './broker-for-each.ts'
import { RUN_COMMAND_CONFIG, RUN_SERVERS } from './enclosing-run.ts'
import { frameworkVariables } from './framework-variables.ts'
import { loginVariables, type LoginVariables } from './login-variables.ts'
import { version } from '../version.ts'

export const runDeclaration = {
  name: 'run',
  summary:
    'Run a command, such as your tests, with a temporary in-memory broker. The command finds ' +
    'the broker in KAFKA_BOOTSTRAP_SERVERS',
  operands: ['--', 'COMMAND...'],
  options: {
    ...TEST_BROKER_OPTIONS,
    user: {
      ...TEST_BROKER_OPTIONS.user,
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
  const kafkaOptions = testBrokerOptions(context, options)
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
        ...clientVariables(kafka),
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

/** Returns the variables for the schema registry and for application frameworks. */
function clientVariables(kafka: TestKafka): Record<string, string> {
  const { java, librdkafka } = kafka.clientSettings()
  const { 'sasl.username': user, 'sasl.password': password } = librdkafka
  const userInfo = user === undefined ? undefined : `${user}:${password}`
  const registry = kafka.hasSchemaRegistry ? { url: kafka.schemaRegistryUrl, userInfo } : undefined
  return {
    ...(registry !== undefined && { SCHEMA_REGISTRY_URL: registry.url }),
    ...(registry?.userInfo !== undefined && {
      SCHEMA_REGISTRY_BASIC_AUTH_USER_INFO: registry.userInfo,
    }),
    ...frameworkVariables(java, registry),
  }
}
