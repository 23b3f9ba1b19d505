// Environment variables to configuration keys: KAFKA_ variables as the container images of Apache,
// Confluent and Bitnami map them, and SAMSA_ variables. The environment is a record that the caller
// passes; this file does not look at the process.

export type Environment = Readonly<Record<string, string | undefined>>

export interface EnvironmentEntry {
  readonly variable: string
  readonly name: string
  readonly value: string
  /** A SAMSA_ variable can only be meant for us, so an unknown one is an error. */
  readonly strict: boolean
}

/** Bitnami's image reads keys under this prefix only. */
const BITNAMI_PREFIX = 'KAFKA_CFG_'

/** Variables whose names are not made from the key: the images format a new directory with them. */
const CLUSTER_ID_VARIABLES = ['CLUSTER_ID', 'KAFKA_CLUSTER_ID', 'KAFKA_KRAFT_CLUSTER_ID']

/** No key: the native module is shared by all brokers of a process (base/accelerator.ts). */
const NATIVE_VARIABLE = 'SAMSA_NATIVE'

/** For these an empty variable counts as none, as in the images: a compose file passes on what was
 * not set as an empty text. */
const UNSET_WHEN_EMPTY = ['listeners', 'advertised.listeners', 'samsa.cluster.id']

/** In the order of the names of the variables, so that a run does not depend on its shell;
 * Bitnami's come last, because they say more exactly that a key is meant. */
export function environmentEntries(environment: Environment): EnvironmentEntry[] {
  const entries: EnvironmentEntry[] = []
  for (const variable of Object.keys(environment).sort(byPrefixAndName)) {
    const value = environment[variable]
    if (value === undefined || isServiceLink(variable, value)) continue
    if (OF_CLIENTS.includes(variable)) continue
    const jaasFile = variable === 'KAFKA_OPTS' ? JAAS_FILE.exec(value)?.[1] : undefined
    if (jaasFile !== undefined) {
      entries.push({ variable, name: 'samsa.jaas.file', value: jaasFile, strict: false })
      continue
    }
    const name = keyOf(variable)
    if (name === undefined) continue
    if (value.trim() === '' && UNSET_WHEN_EMPTY.includes(name)) continue
    entries.push({ variable, name, value, strict: variable.startsWith('SAMSA_') })
  }
  return entries
}

/** Java's option for the file with login modules. */
const JAAS_FILE = /(?:^|\s)-Djava\.security\.auth\.login\.config==?"?([^\s"]+)/

function byPrefixAndName(one: string, other: string): number {
  const order = Number(one.startsWith(BITNAMI_PREFIX)) - Number(other.startsWith(BITNAMI_PREFIX))
  return order === 0 ? (one < other ? -1 : 1) : order
}

/** Where clients find a broker and how they log in, as `samsa run` and many others say it: no
 * configuration of one. */
const OF_CLIENTS = [
  'KAFKA_BOOTSTRAP_SERVERS',
  'KAFKA_BROKERS',
  'KAFKA_SECURITY_PROTOCOL',
  'KAFKA_SASL_MECHANISM',
  'KAFKA_SASL_USERNAME',
  'KAFKA_SASL_PASSWORD',
  'KAFKA_SSL_CA_LOCATION',
  'KAFKA_CLIENT_PROPERTIES',
  'SAMSA_CONTROL_URL',
  'SAMSA_RUN_BOOTSTRAP_SERVERS',
  'SAMSA_RUN_COMMAND_CONFIG',
]

/** Kubernetes and Docker's links describe every service `samsa` or `kafka-x` to all containers
 * beside it: SAMSA_SERVICE_HOST, SAMSA_PORT=tcp://10.0.0.1:9092, SAMSA_PORT_9092_TCP_ADDR. */
function isServiceLink(variable: string, value: string): boolean {
  if (/_SERVICE_(HOST|PORT(_.+)?)$/.test(variable)) return true
  if (/_PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?$/.test(variable)) return true
  return variable.endsWith('_PORT') && /^(tcp|udp|sctp):\/\//.test(value)
}

function keyOf(variable: string): string | undefined {
  if (variable === NATIVE_VARIABLE) return undefined
  if (CLUSTER_ID_VARIABLES.includes(variable)) return 'samsa.cluster.id'
  if (variable.startsWith(BITNAMI_PREFIX)) {
    // Of listeners that are called as their protocol; the image knows one underscore only.
    return dotted(variable.slice(BITNAMI_PREFIX.length)).replace(/sasl\.(ssl|plaintext)/, 'sasl_$1')
  }
  if (variable.startsWith('KAFKA_')) return dotted(variable.slice('KAFKA_'.length))
  if (variable.startsWith('SAMSA_')) return dotted(variable)
  return undefined
}

/** One underscore is a dot, two are an underscore, three are a dash. */
export function dotted(text: string): string {
  return text
    .toLowerCase()
    .replace(/___|__|_/g, (run) => (run.length === 3 ? '-' : run.length === 2 ? '_' : '.'))
}

/** Variables of Apache Kafka's scripts and images that configure Java, its log or the installation:
 * never a key, and nothing a broker without Java could do with them. */
export function isForJava(variable: string): boolean {
  return /^KAFKA_((.+_)?OPTS|JMX_.+|LOG4J_.+|TOOLS_LOG4J_.+|HOME|VERSION|DEBUG)$/.test(variable)
}

/** The variable that sets a key: `num.partitions` is KAFKA_NUM_PARTITIONS. */
export function variableOf(key: string): string {
  return `KAFKA_${key.replaceAll('_', '__').replaceAll('-', '___').replaceAll('.', '_').toUpperCase()}`
}
