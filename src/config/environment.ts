// Maps environment variables to configuration keys. KAFKA_ variables are mapped as in the Apache,
// Confluent and Bitnami container images, and SAMSA_ variables set Samsa's own keys. The caller
// passes in the environment; this file does not read process.env.
import { joinContinuedLines } from '../../base/properties.ts'

export type Environment = Readonly<Record<string, string | undefined>>

export interface EnvironmentEntry {
  readonly variable: string
  readonly name: string
  readonly value: string
  /** True for a SAMSA_ variable. It can only be meant for Samsa, so an unknown name is an error. */
  readonly strict: boolean
}

/** Bitnami's image reads configuration keys only from variables with this prefix. */
const BITNAMI_PREFIX = 'KAFKA_CFG_'

/**
 * Variables from which the container images take the cluster id when they format a new directory.
 * They all set samsa.cluster.id.
 */
const CLUSTER_ID_VARIABLES = ['CLUSTER_ID', 'KAFKA_CLUSTER_ID', 'KAFKA_KRAFT_CLUSTER_ID']

/**
 * This variable is not a configuration key, because all brokers in a process share the native
 * module (base/accelerator.ts).
 */
const NATIVE_VARIABLE = 'SAMSA_NATIVE'

/** Matches the variables that `samsa run` passes to its command and to its test probes. */
const RUN_VARIABLE = /^SAMSA_(RUN|TEST)_/

/** Variables of the Python and Java packages. They are not configuration keys. */
const PACKAGE_VARIABLES = [
  'SAMSA_FIRST_CLUSTER_IN_USE',
  'SAMSA_JUNIT_PROBE',
  'SAMSA_NODE',
  'SAMSA_PROGRAM_NAME',
  'SAMSA_RUNTIME_DIR',
]

/**
 * For these keys an empty variable counts as unset, as in the container images. Docker Compose
 * passes an unset variable on as an empty string.
 */
const UNSET_WHEN_EMPTY = ['listeners', 'advertised.listeners', 'samsa.cluster.id', 'samsa.like']

/**
 * Lists the variables that are not to be read, separated by commas. `samsa compose` sets it, because
 * an override file cannot remove a variable that comes from the project's .env file.
 */
export const IGNORE_VARIABLE = 'VARIABLES_IGNORED_BY_SAMSA'

/** Removes IGNORE_VARIABLE and the variables that it lists. */
export function withoutIgnored(environment: Environment): Environment {
  const ignored = [IGNORE_VARIABLE, ...(environment[IGNORE_VARIABLE]?.split(',') ?? [])]
  return Object.fromEntries(Object.entries(environment).filter(([name]) => !ignored.includes(name)))
}

/**
 * Returns the configuration entries in the environment. They are sorted by variable name, so that
 * the result does not depend on the shell. KAFKA_CFG_ variables come last and so take precedence,
 * because that prefix is used only for configuration keys.
 */
export function environmentEntries(environment: Environment): EnvironmentEntry[] {
  const entries: EnvironmentEntry[] = []
  for (const variable of Object.keys(withoutIgnored(environment)).sort(byPrefixAndName)) {
    const value = environment[variable]
    if (value === undefined || isServiceLink(variable, value)) continue
    if (CLIENT_VARIABLES.includes(variable) || TOPIC_VARIABLES.includes(variable)) continue
    const jaasFile = variable === 'KAFKA_OPTS' ? JAAS_FILE.exec(value)?.[1] : undefined
    if (jaasFile !== undefined) {
      entries.push({ variable, name: 'samsa.jaas.file', value: jaasFile, strict: false })
      continue
    }
    const name = keyOf(variable)
    if (name === undefined) continue
    if (value.trim() === '' && UNSET_WHEN_EMPTY.includes(name)) continue
    const strict = variable.startsWith('SAMSA_')
    entries.push({ variable, name, value: joinContinuedLines(value), strict })
  }
  return entries
}

/** Variables that declare topics for `samsa start`. They are not configuration keys. */
export const TOPIC_VARIABLES = ['KAFKA_CREATE_TOPICS', 'KAFKA_CREATE_TOPICS_SEPARATOR']

/** Matches the Java option that names the JAAS file. */
export const JAAS_FILE = /(?:^|\s)-Djava\.security\.auth\.login\.config==?"?([^\s"]+)/

function byPrefixAndName(one: string, other: string): number {
  const order = Number(one.startsWith(BITNAMI_PREFIX)) - Number(other.startsWith(BITNAMI_PREFIX))
  return order === 0 ? (one < other ? -1 : 1) : order
}

/**
 * Variables that tell clients how to connect and authenticate. `samsa run` and many other tools set
 * them. They are not broker configuration.
 */
const CLIENT_VARIABLES = [
  'KAFKA_BOOTSTRAP_SERVERS',
  'KAFKA_BROKERS',
  'KAFKA_SECURITY_PROTOCOL',
  'KAFKA_SASL_MECHANISM',
  'KAFKA_SASL_USERNAME',
  'KAFKA_SASL_PASSWORD',
  'KAFKA_SSL_CA_LOCATION',
  'KAFKA_CLIENT_PROPERTIES',
  'SAMSA_CONTROL_URL',
]

/**
 * Returns true for a variable that Kubernetes or a Docker link injects to describe a service named
 * `samsa` or `kafka-x`, such as SAMSA_SERVICE_HOST, SAMSA_PORT=tcp://10.0.0.1:9092 or
 * SAMSA_PORT_9092_TCP_ADDR.
 */
function isServiceLink(variable: string, value: string): boolean {
  if (/_SERVICE_(HOST|PORT(_.+)?)$/.test(variable)) return true
  if (/_PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?$/.test(variable)) return true
  return variable.endsWith('_PORT') && /^(tcp|udp|sctp):\/\//.test(value)
}

function keyOf(variable: string): string | undefined {
  if (RUN_VARIABLE.test(variable)) return undefined
  if (variable === NATIVE_VARIABLE || PACKAGE_VARIABLES.includes(variable)) return undefined
  if (CLUSTER_ID_VARIABLES.includes(variable)) return 'samsa.cluster.id'
  if (variable.startsWith(BITNAMI_PREFIX)) {
    // Restore the underscore in the listener names SASL_SSL and SASL_PLAINTEXT. Bitnami's image has
    // no escape for an underscore.
    return toDottedKey(variable.slice(BITNAMI_PREFIX.length)).replace(
      /sasl\.(ssl|plaintext)/,
      'sasl_$1',
    )
  }
  if (variable.startsWith('KAFKA_')) return toDottedKey(variable.slice('KAFKA_'.length))
  if (variable.startsWith('SAMSA_')) return toDottedKey(variable)
  return undefined
}

/**
 * Converts a variable name to a key: one underscore becomes a dot, two become an underscore, and
 * three become a dash.
 */
export function toDottedKey(text: string): string {
  return text
    .toLowerCase()
    .replace(/___|__|_/g, (run) => (run.length === 3 ? '-' : run.length === 2 ? '_' : '.'))
}

/**
 * Returns true for a variable that configures the JVM, Log4j or the installation in Apache Kafka's
 * scripts and images. Such a variable is not a configuration key. Samsa uses only the JAAS file
 * that KAFKA_OPTS names.
 */
export function isForJava(variable: string): boolean {
  return /^KAFKA_((.+_)?OPTS|JMX_.+|LOG4J_.+|TOOLS_LOG4J_.+|HOME|VERSION|DEBUG)$/.test(variable)
}

/** Returns the variable that sets a key, such as KAFKA_NUM_PARTITIONS for `num.partitions`. */
export function variableOf(key: string): string {
  return `KAFKA_${key.replaceAll('_', '__').replaceAll('-', '___').replaceAll('.', '_').toUpperCase()}`
}

/** Matches the broker keys that producers or consumers also have, often with other values. */
const SHARED_WITH_CLIENTS = [
  /^KAFKA_(COMPRESSION|METRICS|SASL_LOGIN|SOCKET_CONNECTION)_/,
  /^KAFKA_(REQUEST_TIMEOUT_MS|CONNECTIONS_MAX_IDLE_MS|(FETCH|MESSAGE)_MAX_BYTES)$/,
]

/** Whether an application may have set the variable for its own Kafka client. */
export function mayBeForClient(variable: string): boolean {
  return SHARED_WITH_CLIENTS.some((pattern) => pattern.test(variable))
}
