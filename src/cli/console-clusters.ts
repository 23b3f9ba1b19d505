// The clusters that `samsa console` shows. Only its command line names them: a web page chooses
// among these names and can never point the console at another address.
import { parseProperties } from '../config/properties.ts'
import { usageFailure } from '../config/start-failure.ts'
import { type CommandContext, readText } from './context.ts'

export interface ClusterWishes {
  readonly 'bootstrap-server': string | undefined
  readonly 'command-config': string | undefined
  readonly cluster: readonly string[]
  readonly 'read-only': boolean
  readonly logs: readonly string[]
}

export interface NamedCluster {
  /** Empty where --cluster is not used. */
  readonly name: string
  /** As --bootstrap-server takes them. */
  readonly servers: string | undefined
  /** The properties of a Java client. */
  readonly file: string | undefined
  readonly isReadOnly: boolean
  readonly dataDirectories: readonly string[]
}

/** Of the cluster of --bootstrap-server beside others. */
const UNNAMED = 'default'
/** It stands in paths as it is. */
const NAME = /^\w[\w.-]{0,63}$/
const READ_ONLY = 'samsa.console.read.only'

/** Throws StartFailure. */
export function clustersOf(context: CommandContext, wishes: ClusterWishes): NamedCluster[] {
  const { 'bootstrap-server': servers, 'command-config': file, cluster, logs } = wishes
  const named = cluster.map((word) => namedBy(context, word))
  const hasOwn = named.length === 0 || servers !== undefined
  if (!hasOwn && (file !== undefined || logs.length > 0)) {
    throw usageFailure(
      '--command-config and --logs belong to --bootstrap-server. ' +
        'Another cluster logs in with --cluster NAME=FILE.',
    )
  }
  const name = named.length === 0 ? '' : UNNAMED
  const own = { ...settingsIn(context, file), name, servers, file, dataDirectories: logs }
  const all = hasOwn ? [own, ...named] : named
  const twice = all.find((one, at) => all.findIndex((other) => other.name === one.name) < at)
  if (twice !== undefined) throw usageFailure(`Two clusters are called ${twice.name}.`)
  return all.map((one) => ({ ...one, isReadOnly: one.isReadOnly || wishes['read-only'] }))
}

function namedBy(context: CommandContext, word: string): NamedCluster {
  const [, name = '', place = ''] = /^([^=]*)=(.+)$/.exec(word) ?? []
  if (!NAME.test(name)) {
    throw usageFailure(
      `--cluster is '${word}': allowed is NAME=HOST:PORT or NAME=FILE, ` +
        "with a name of letters, digits, '.', '_' and '-'.",
    )
  }
  const file = /:\d+$/.test(place) ? undefined : place
  const { servers, ...settings } = settingsIn(context, file)
  if (file !== undefined && servers === undefined) {
    throw usageFailure(`${file} has no bootstrap.servers, which the cluster ${name} needs.`)
  }
  return { ...settings, name, servers: servers ?? place, file, dataDirectories: [] }
}

function settingsIn(context: CommandContext, file: string | undefined) {
  const lines = file === undefined ? [] : parseProperties(readText(context, file))
  const properties = new Map(lines.map(({ name, value }) => [name, value.trim()]))
  const readOnly = properties.get(READ_ONLY)?.toLowerCase() ?? 'false'
  if (readOnly !== 'true' && readOnly !== 'false') {
    throw usageFailure(`${READ_ONLY} in ${file} is '${readOnly}': allowed is true or false.`)
  }
  return { servers: properties.get('bootstrap.servers'), isReadOnly: readOnly === 'true' }
}
