// The clients of the security check: how each is built and configured, and which SASL mechanisms it
// supports. Each prints one line, with the values that it consumed or its library's error.
import { readdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { KAFKA_VERSION } from '../../../../base/kafka-version.ts'
import { apacheLibs, requireTool } from '../../apache-kafka/libs.ts'
import { programOutput, runProgram } from '../../../support/program.ts'
import { fetched } from '../fetched.ts'
import { installed, requireKcat } from '../prepare.ts'
import { JVM } from '../toolbox.ts'
import { pythonOf } from '../matrix/clients/python.ts'

const PROGRAMS = 'test/e2e/real-clients/security/programs'
export const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'OAUTHBEARER'] as const
export type Mechanism = (typeof MECHANISMS)[number]

/** The settings that are passed to a client program. */
export interface Settings {
  /** HOST:PORT */
  readonly bootstrap: string
  readonly mechanism: Mechanism
  readonly user: string
  readonly password: string
  /** An unsecured JWT for the user, for clients that cannot create their own. */
  readonly token: string
  /** The path of the CA certificate that the client trusts. */
  readonly ca: string
  readonly topic: string
  readonly group: string
}

export type Said = { readonly read: readonly string[] } | { readonly error: string }

export interface SecurityClient {
  readonly name: string
  /** The mechanisms with which the client fails against both brokers, each with the reason. */
  readonly lacks?: Partial<Record<Mechanism, string>>
  /**
   * Fetches and builds the client, and returns a function that runs it. That function may write its
   * settings to `file`.
   */
  prepare(): (settings: Settings, file: string) => Promise<Said>
}

/** Observed with Apache Kafka 4.4, which verifies the nonce since the fix for CVE-2024-56128. */
const OLD_NONCE = 'the librdkafka 2.0 of Debian repeats another nonce than it was sent'

export const securityClients: readonly SecurityClient[] = [
  { name: 'Java', prepare: java },
  { name: 'confluent-kafka', prepare: () => python('confluent-kafka', 'librdkafka.py') },
  {
    name: 'kcat',
    prepare: kcat,
    lacks: { 'SCRAM-SHA-256': OLD_NONCE, 'SCRAM-SHA-512': OLD_NONCE },
  },
  { name: 'kafkajs', prepare: kafkajs },
  { name: 'franz-go', prepare: () => go('franz') },
  { name: 'sarama', prepare: () => go('sarama') },
  { name: 'kafka-python', prepare: () => python('kafka-python-3', 'kafkapython.py') },
  { name: 'aiokafka', prepare: () => python('aiokafka', 'aio.py') },
]

type Run = ReturnType<SecurityClient['prepare']>

/** Runs a program that reads its settings from a JSON file. */
function withFile(command: readonly string[]): Run {
  const [program, ...words] = command
  return async (settings, file) => {
    writeFileSync(file, JSON.stringify(settings))
    const printed = await programOutput(program!, [...words, file], { timeoutMs: 60_000 })
    return JSON.parse(printed.trim().split('\n').at(-1)!) as Said
  }
}

function python(environment: string, program: string): Run {
  return withFile([pythonOf(environment), '-B', path.resolve(PROGRAMS, 'python', program)])
}

function kafkajs(): Run {
  const modules = installed('matrix-kafkajs', 'test/e2e/real-clients/matrix/programs/node/kafkajs')
  return withFile([process.execPath, path.resolve(PROGRAMS, 'node', 'kafkajs.mjs'), modules])
}

function go(command: string): Run {
  const module = `${PROGRAMS}/go`
  const sources = [command, 'told'].flatMap((folder) =>
    readdirSync(`${module}/${folder}`).map((name) => `${module}/${folder}/${name}`),
  )
  const files = [`${module}/go.mod`, `${module}/go.sum`, ...sources]
  const built = fetched(`security-${command}`, files, (fresh) => {
    requireTool('go', ['version'], 'Go 1.27 or newer')
    const build = ['go', 'build', '-C', module, '-o', path.join(fresh, command)]
    runProgram('nice', [...build, `./${command}`], { timeoutMs: 900_000 })
  })
  return withFile([path.join(built, command)])
}

function java(): Run {
  const source = `${PROGRAMS}/java/Login.java`
  // Use the broker's jars, because OAUTHBEARER needs Jackson and kafka-clients does not include it.
  const libs = apacheLibs(KAFKA_VERSION)
  const classes = fetched('security-java', [source], (fresh) => {
    requireTool('javac', ['-version'])
    runProgram('javac', ['-nowarn', '-cp', path.join(libs, '*'), '-d', fresh, source])
  })
  const classPath = [classes, path.join(libs, '*')].join(path.delimiter)
  return async (settings, file) => {
    const { bootstrap, mechanism, user, password, ca, topic, group } = settings
    const [module, login] = {
      PLAIN: ['plain.Plain', `username="${user}" password="${password}"`],
      'SCRAM-SHA-256': ['scram.Scram', `username="${user}" password="${password}"`],
      'SCRAM-SHA-512': ['scram.Scram', `username="${user}" password="${password}"`],
      OAUTHBEARER: ['oauthbearer.OAuthBearer', `unsecuredLoginStringClaim_sub="${user}"`],
    }[mechanism]
    const properties = {
      'bootstrap.servers': bootstrap,
      'security.protocol': 'SASL_SSL',
      'sasl.mechanism': mechanism,
      'sasl.jaas.config': `org.apache.kafka.common.security.${module}LoginModule required ${login};`,
      'ssl.truststore.type': 'PEM',
      'ssl.truststore.location': ca,
      topic,
      group,
    }
    const lines = Object.entries(properties).map(([name, value]) => `${name}=${value}\n`)
    writeFileSync(file, lines.join(''))
    const words = [...JVM, '-cp', classPath, 'Login', file]
    const printed = await programOutput('java', words, { timeoutMs: 60_000 })
    const [, kind, text] = /^(read|error) (.*)$/m.exec(printed) ?? []
    return kind === 'read' ? { read: [text!] } : { error: text ?? printed }
  }
}

/** kcat cannot create topics, so it relies on automatic topic creation when it produces. */
function kcat(): Run {
  requireKcat()
  return async ({ bootstrap, mechanism, user, password, ca, topic, group }) => {
    const isToken = mechanism === 'OAUTHBEARER'
    const properties = {
      'security.protocol': 'SASL_SSL',
      'sasl.mechanisms': mechanism,
      'ssl.ca.location': ca,
      ...(isToken
        ? {
            'enable.sasl.oauthbearer.unsecure.jwt': 'true',
            'sasl.oauthbearer.config': `principal=${user}`,
          }
        : { 'sasl.username': user, 'sasl.password': password }),
      'message.timeout.ms': '10000',
      'auto.offset.reset': 'earliest',
    }
    const common = Object.entries(properties).flatMap(([name, value]) => ['-X', `${name}=${value}`])
    const address = ['-b', bootstrap, ...common]
    try {
      const timeoutMs = 30_000
      await programOutput('kcat', ['-P', '-t', topic, ...address], { input: 'in\n', timeoutMs })
      const reading = ['-q', '-c', '1', ...address, '-G', group, topic]
      const printed = await programOutput('kcat', reading, { timeoutMs })
      return { read: [printed.trim()] }
    } catch (error) {
      const [, why] = /% ERROR: (.*)/.exec((error as Error).message) ?? []
      return { error: why ?? (error as Error).message }
    }
  }
}
