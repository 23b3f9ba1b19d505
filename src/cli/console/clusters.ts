// Resolves the clusters that `samsa console` shows, and their schema registries. They are set at
// startup, by the command line and the properties files that it names. A web page can choose among
// the cluster names, but can never point the console at another address.
import { parseProperties } from '../../../base/properties.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import type { RegistryOptions } from '../../addons/registry/serde/index.ts'
import { type CommandContext } from '../shared/context.ts'
import { readText } from '../../config/text-file.ts'

export interface ClusterOptions {
  readonly 'bootstrap-server': string | undefined
  readonly 'command-config': string | undefined
  readonly cluster: readonly string[]
  readonly 'schema-registry': readonly string[]
  readonly 'read-only': boolean
  readonly logs: readonly string[]
}

export interface NamedCluster {
  /** The display name. It is empty if --cluster is not used. */
  readonly name: string
  /** The bootstrap servers, in the format of --bootstrap-server. */
  readonly servers: string | undefined
  /** The path of a Java client properties file. */
  readonly file: string | undefined
  /** The URL of its schema registry. */
  readonly registry: string | undefined
  /** The properties from `file`, or an empty map if there is no file. */
  readonly properties: ReadonlyMap<string, string>
  readonly isReadOnly: boolean
  readonly dataDirectories: readonly string[]
}

/** The name of the --bootstrap-server cluster when --cluster adds others. */
const UNNAMED = 'default'
/** A valid cluster name. Names are used in URL paths without escaping. */
const NAME = /^\w[\w.-]{0,63}$/
const READ_ONLY = 'samsa.console.read.only'
const REGISTRY_PREFIX = 'schema.registry.'
const USER = 'basic.auth.user.info'

/** Returns the clusters that the options name. Throws StartFailure. */
export function clustersOf(context: CommandContext, options: ClusterOptions): NamedCluster[] {
  const { 'bootstrap-server': servers, 'command-config': file, cluster, logs } = options
  const named = cluster.map((word) => parseNamedCluster(context, word))
  const hasOwn = named.length === 0 || servers !== undefined
  if (!hasOwn && (file !== undefined || logs.length > 0)) {
    throw usageFailure(
      '--command-config and --logs require --bootstrap-server. To authenticate to a cluster ' +
        'added with --cluster, use --cluster NAME=FILE.',
    )
  }
  const name = named.length === 0 ? '' : UNNAMED
  const own = { ...settingsIn(context, file), name, servers, file, dataDirectories: logs }
  const all = hasOwn ? [own, ...named] : named
  const twice = all.find((one, at) => all.findIndex((other) => other.name === one.name) < at)
  if (twice !== undefined)
    throw usageFailure(
      `The cluster name ${twice.name} is used twice. Give each cluster its own name.`,
    )
  const registries = registriesOf(options['schema-registry'], all)
  return all.map((cluster) => ({
    ...cluster,
    registry: registries.get(cluster.name) ?? cluster.registry,
    isReadOnly: cluster.isReadOnly || options['read-only'],
  }))
}

/**
 * Returns the registry URLs by cluster name. Error messages never include a URL, because it may
 * contain a password.
 */
function registriesOf(words: readonly string[], all: readonly NamedCluster[]): Map<string, string> {
  const found = new Map<string, string>()
  for (const word of words) {
    const [, given, url = ''] = /^(?:([\w.-]+)=)?(.*)$/s.exec(word)!
    // Never guess the cluster, because the same schema ID means different schemas in different
    // registries.
    const name = given ?? (all.length === 1 ? all[0]!.name : undefined)
    if (name === undefined) {
      throw usageFailure(
        'With several clusters, use --schema-registry NAME=URL to say which cluster the ' +
          'registry belongs to.',
      )
    }
    if (!all.some((one) => one.name === name)) {
      throw usageFailure(
        `--schema-registry refers to the cluster ${name}, which is not defined with --cluster.`,
      )
    }
    if (found.has(name)) throw usageFailure('--schema-registry can be given only once per cluster.')
    found.set(name, url)
  }
  return found
}

function parseNamedCluster(context: CommandContext, word: string): NamedCluster {
  const [, name = '', place = ''] = /^([^=]*)=(.+)$/.exec(word) ?? []
  if (!NAME.test(name)) {
    throw usageFailure(
      `Invalid value '${word}' for --cluster: expected NAME=HOST:PORT or NAME=FILE, where ` +
        "NAME consists of letters, digits, '.', '_' and '-'.",
    )
  }
  const file = /:\d+$/.test(place) ? undefined : place
  const { servers, ...settings } = settingsIn(context, file)
  if (file !== undefined && servers === undefined) {
    throw usageFailure(
      `${file} does not set bootstrap.servers, which is required for the cluster ${name}.`,
    )
  }
  return { ...settings, name, servers: servers ?? place, file, dataDirectories: [] }
}

/** Whether the console reads this client property, in addition to those for TLS and SASL. */
export function isConsoleKey(name: string): boolean {
  return name === READ_ONLY || /^(schema\.registry|basic\.auth)\./.test(name)
}

function settingsIn(context: CommandContext, file: string | undefined) {
  const lines = file === undefined ? [] : parseProperties(readText(context, file))
  const properties = new Map(lines.map(({ name, value }) => [name, value.trim()]))
  const readOnly = properties.get(READ_ONLY)?.toLowerCase() ?? 'false'
  if (readOnly !== 'true' && readOnly !== 'false') {
    throw usageFailure(
      `Invalid value '${readOnly}' for ${READ_ONLY} in ${file}: expected true or false.`,
    )
  }
  return {
    servers: properties.get('bootstrap.servers'),
    registry: properties.get('schema.registry.url'),
    properties,
    isReadOnly: readOnly === 'true',
  }
}

/**
 * Returns the client options for the cluster's schema registry, or undefined if it has none. The
 * credentials and TLS settings are read from the client properties, under the keys that Confluent's
 * serializers use. Rejects with StartFailure.
 */
export async function registryOf(
  context: CommandContext,
  { registry: url, properties, file }: NamedCluster,
): Promise<RegistryOptions | undefined> {
  if (url === undefined) return undefined
  const user = properties.get(`${REGISTRY_PREFIX}${USER}`) ?? properties.get(USER)
  const [, username, password = ''] = /^([^:]+):(.*)$/s.exec(user ?? '') ?? []
  const login = username === undefined ? undefined : { username, password }
  const options = { url, login, network: await context.network(), clock: context.clock }
  const stores = [...properties]
    .filter(([name]) => name.startsWith(`${REGISTRY_PREFIX}ssl.`))
    .map(([name, value]) => [name.slice(REGISTRY_PREFIX.length), value] as const)
  if (stores.length === 0) return options
  const [{ clientSecurity }, { storeReader }] = await Promise.all([
    import('../../security/client-security.ts'),
    import('../../security/configured-stores.ts'),
  ])
  try {
    const settings = new Map([...stores, ['security.protocol', 'SSL']])
    return { ...options, tls: (await clientSecurity(settings, storeReader(context.fs))).tls?.() }
  } catch (error) {
    const { name, message } = error as Error
    throw name === 'StoreError'
      ? usageFailure(`Invalid schema registry TLS settings in ${file}: ${message}`)
      : error
  }
}
