// `samsa start --secure` adds a listener with TLS and SASL that needs no setup. The CA, the
// certificate and the password are generated at the first start, and are normally stored next to
// the data directory.
import { createDirectory } from '../../../storage/fs/durable-directory.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { ignoreInGit } from '../../config/data-directory.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { propertyValue } from '../../../base/properties.ts'
import { kindOf } from '../../../base/failure-kind.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import type { Logger } from '../../../base/logger.ts'
import { portNumber } from '../../config/port-number.ts'
import type { CommandContext } from '../shared/context.ts'
import { notice } from '../shared/notice.ts'
import { hasMark, keepUserFiles } from '../shared/user-files.ts'
import { shellWord } from '../shared/hints.ts'

const LISTENER = 'SECURE'
const PLAIN_PORT = 9092
const LAST_PORT = 65_535
const USER = 'samsa'
const LOGIN_MODULE = 'org.apache.kafka.common.security.plain.PlainLoginModule'
const MECHANISMS = 'sasl.enabled.mechanisms'
/** Matches client.properties unless it has another user or further lines. */
const OWN_CLIENT_FILE = /^(.*\n){2}.*username="samsa".*\n(ssl\.truststore.*\n){2}$/
const PASSWORD_BYTES = 18
const OTHER_PORTS = [
  'mqtt-port',
  'control-port',
  'console-port',
  'schema-registry-port',
  'rest-port',
] as const

type PortOptions = Readonly<
  Partial<Record<'port' | (typeof OTHER_PORTS)[number], string | undefined>>
>

/** The changes that --secure makes when the configuration is loaded. */
export interface SecureOverrides {
  readonly defaultListeners: string | undefined
  /** key=value settings, which --set can override. */
  readonly set: readonly string[]
  /** The value to use instead of --port. */
  readonly port: string | undefined
}

export interface SecureSetup {
  readonly config: BrokerConfig
  readonly overrides: SecureOverrides
  /**
   * Prints the client settings for the secure listener. With a JSON log, logs only the port and the
   * directory.
   */
  announce(bound: readonly { readonly name: string; readonly port: number }[], log: Logger): void
  /** Rewrites a startup error so that its advice also works with --secure. */
  explained(error: unknown): unknown
}

/**
 * Creates any missing secrets and loads the configuration with the secure listener. Throws
 * StartFailure.
 */
export async function secureSetup(
  context: CommandContext,
  options: PortOptions,
  load: (overrides: SecureOverrides) => BrokerConfig,
): Promise<SecureSetup> {
  const port = securePort(options)
  const defaultListeners = `PLAINTEXT://localhost:${PLAIN_PORT},${LISTENER}://:${port}`
  const protocols = `listener.security.protocol.map=PLAINTEXT:PLAINTEXT,${LISTENER}:SASL_SSL`
  const request = loadSecureConfig(load, { defaultListeners, set: [protocols], port: undefined })
  const directory = directoryOf(context, request)
  const hosts = [...new Set([...context.machine.names(), ...advertisedHosts(request)])]
  const { password, warning } = await ensureSecretFiles(context, directory, hosts)
  const isJson = request.get('samsa.log.format') === 'json'
  // Warn at once, because this start may still fail, and the next one finds nothing to replace.
  if (warning && !isJson) context.error(notice(warning))
  const prefix = `listener.name.${LISTENER.toLowerCase()}.`
  const set = [
    protocols,
    `${prefix}ssl.keystore.location=${directory}/broker.pem`,
    `${prefix}${MECHANISMS}=PLAIN`,
    `${prefix}plain.sasl.jaas.config=${loginModule(password)} user_${USER}=${quoteString(password, '"')};`,
  ]
  const overrides = { defaultListeners, set, port: options.port }
  const config = load(overrides)
  return {
    config,
    overrides,
    announce(bound, log) {
      const facts = { port: bound.find(({ name }) => name === LISTENER)!.port, directory }
      if (warning && isJson) log.warn(warning)
      const key = prefix + MECHANISMS
      const wanted = request.explicit.get(key) ?? request.explicit.get(MECHANISMS)
      if (wanted !== undefined && wanted !== config.explicit.get(key))
        log.warn(
          `--secure enables only PLAIN. To change that, pass --set ${key}=${shellWord(wanted)}`,
        )
      // Keep the password out of a JSON log, which is likely to be collected and stored.
      if (isJson) log.info('Secure listener ready', facts)
      else context.log(`\n${instructions({ ...facts, password })}`)
    },
    explained(error) {
      const kind = kindOf(error)
      if (!(error instanceof StartFailure) || kind?.name !== 'listener-port-taken') return error
      if (kind.listener !== LISTENER || kind.port !== port) return error
      const message =
        `Port ${port}, which --secure needs in addition to the plaintext port, is already ` +
        'in use. Stop the process that is using it, or move both ports with --port. Use ' +
        '--port 0 to pick free ports.'
      // This failure has no kind, because advice about `listeners` does not apply to --secure.
      return new StartFailure(message, error.exitCode, error.cause)
    },
  }
}

/**
 * Returns the first port above the plaintext port that none of OTHER_PORTS uses, or 0 if the
 * plaintext port is 0.
 */
function securePort(options: PortOptions): number {
  const plain = options.port === undefined ? PLAIN_PORT : portNumber('--port', options.port)
  if (plain === 0) return 0
  const named = OTHER_PORTS.map((name) => Number(options[name]))
  let port = plain + 1
  while (named.includes(port)) port++
  if (port <= LAST_PORT) return port
  throw usageFailure(
    `--secure needs a port above --port ${plain}, but there is none left. Choose a lower --port.`,
  )
}

/** Loads the configuration, and rejects it if it overrides the listeners of --secure. */
function loadSecureConfig(
  load: (overrides: SecureOverrides) => BrokerConfig,
  overrides: SecureOverrides,
): BrokerConfig {
  const without = orFailure(() => load({ defaultListeners: undefined, set: [], port: undefined }))
  // Settings that refer to the secure listener are only valid once it is added.
  const first = without instanceof StartFailure ? load(overrides) : without
  if (!['default', 'profile'].includes(first.sourceOf('listeners'))) {
    throw usageFailure(
      '--secure cannot be combined with the listeners setting, because it defines its own ' +
        'listeners. Remove one of them.',
    )
  }
  const config = load(overrides)
  if (config.protocols.get(LISTENER) === 'SASL_SSL') return config
  throw usageFailure(
    `--secure requires SASL_SSL on the ${LISTENER} listener. Remove either ` +
      'listener.security.protocol.map or --secure.',
  )
}

function orFailure(load: () => BrokerConfig): BrokerConfig | StartFailure {
  try {
    return load()
  } catch (error) {
    if (error instanceof StartFailure) return error
    throw error
  }
}

function directoryOf({ fs, machine }: CommandContext, config: BrokerConfig): string {
  const written = config.logDirectories[0]!
  // If --data-dir ends with a slash, an earlier start may have stored the secrets inside the data
  // directory, in `DIR/-secure`. Keep using them.
  const earlier = machine.absolute(`${written}-secure`)
  if (fs.stat(earlier) !== undefined) return earlier
  const secureDirectory = `${machine.absolute(written)}-secure`
  // The container's user has no permission to create a directory next to /data.
  const isAtRoot = config.get('samsa.container') && secureDirectory.lastIndexOf('/') === 0
  return isAtRoot ? machine.absolute('samsa-data-secure') : secureDirectory
}

/** Returns the advertised host of the secure listener, which the certificate must include. */
function advertisedHosts({ listeners }: BrokerConfig): string[] {
  const host = listeners.find(({ name }) => name === LISTENER)?.advertised?.host
  return host === undefined ? [] : [host]
}

function loginModule(password: string): string {
  return `${LOGIN_MODULE} required username="${USER}" password=${quoteString(password, '"')}`
}

/** Quotes a string for JAAS and JavaScript. */
function quoteString(text: string, quote: '"' | "'"): string {
  const escaped = text.replaceAll('\\', '\\\\').replaceAll(quote, `\\${quote}`)
  return quote + escaped.replaceAll('\n', '\\n').replaceAll('\r', '\\r') + quote
}

/** Creates the files that are missing, empty or outdated. */
async function ensureSecretFiles(
  context: CommandContext,
  directory: string,
  hosts: readonly string[],
): Promise<{ password: string; warning: string | undefined }> {
  const { fs, machine, random, clock } = context
  const at = (name: string): string => `${directory}/${name}`
  const kept = (name: string): string => readFile(fs, at(name))?.toString('utf8').trim() ?? ''
  try {
    createDirectory(fs, directory)
    ignoreInGit(fs, directory)
    let password = kept('password')
    if (password === '') {
      password = Buffer.from(random.bytes(PASSWORD_BYTES)).toString('base64url')
      machine.writePrivateFile(at('password'), `${password}\n`)
    }
    let warning: string | undefined
    // Issue a new CA and certificate when the machine's addresses change, as they do on a laptop.
    if (kept('names') !== hosts.join('\n') || kept('broker.pem') === '' || kept('ca.pem') === '') {
      if (kept('names') + kept('ca.pem') !== '')
        warning =
          "Replaced the CA of --secure, because the broker's names or addresses changed or a " +
          `file was missing. Clients with a copy of the old CA need the new ${at('ca.pem')}`
      if (!hasMark(context, at('names'), /^localhost$/m))
        keepUserFiles(context, ['broker.pem', 'ca.pem', 'names'].map(at))
      const { ownCertificates } = await import('../../security/local-ca.ts')
      const { caCertificate, broker } = ownCertificates(hosts, clock.now())
      machine.writePrivateFile(at('broker.pem'), broker)
      machine.writePrivateFile(at('ca.pem'), caCertificate)
      machine.writePrivateFile(at('names'), hosts.join('\n'))
    }
    const properties = [
      'security.protocol=SASL_SSL',
      'sasl.mechanism=PLAIN',
      `sasl.jaas.config=${propertyValue(loginModule(password))};`,
      'ssl.truststore.type=PEM',
      `ssl.truststore.location=${propertyValue(at('ca.pem'))}`,
    ]
    keepUserFiles(context, [at('client.properties')], OWN_CLIENT_FILE)
    machine.writePrivateFile(at('client.properties'), `${properties.join('\n')}\n`)
    return { password, warning }
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === undefined) throw error
    const message =
      `Cannot store the certificate and password for --secure in ${directory} (${code}). ` +
      'Make that directory writable, or choose another --data-dir.'
    throw new StartFailure(message, EXIT_FAILURE, error)
  }
}

function instructions(facts: {
  readonly port: number
  readonly password: string
  readonly directory: string
}): string {
  const { port, password, directory } = facts
  const caFile = `${directory}/ca.pem`
  return [
    `Port ${port} requires TLS and a password. The plaintext port accepts connections ` +
      'only from this machine.',
    `  Java        use the properties in ${directory}/client.properties`,
    '  librdkafka  security.protocol=SASL_SSL sasl.mechanisms=PLAIN',
    `              sasl.username=${USER} sasl.password=${password}`,
    `              ssl.ca.location=${caFile}`,
    `  kafkajs     ssl: { ca: [readFileSync(${quoteString(caFile, "'")})] },`,
    `              sasl: { mechanism: 'plain', username: '${USER}',`,
    `                password: ${quoteString(password, "'")} }`,
    '',
  ].join('\n')
}
