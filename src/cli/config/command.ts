// `samsa config` prints the configuration of the project's running broker or of the next start, and
// the source of each value.
import { accelerator } from '../../../base/accelerator.ts'
import { CONFIG_SOURCE } from '../../../protocol/codes.ts'
import { layersOnDisk } from '../../broker/lifecycle/stored-layers.ts'
import type { DescribedConfigs } from '../../client/admin/configs.ts'
import { type BrokerKeyName, brokerKey, brokerKeyNames } from '../../config/keys/index.ts'
import { effectiveText } from '../../config/layers.ts'
import { loadConfig } from '../../config/load.ts'
import { type Arguments, type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import { loadConfiguration } from '../shared/configuration.ts'
import { CONFIGURATION_OPTIONS } from '../../project/options.ts'
import type { CommandContext } from '../shared/context.ts'
import { withProgramName } from '../shared/hints.ts'
import { brokerIn, projectBroker } from '../shared/project-broker.ts'
import { configurationIn, projectFileFor } from '../shared/project-options.ts'
import { seededSettings } from '../start/seeded-directory.ts'
import { runningValues } from './running-values.ts'

export const configDeclaration = {
  name: 'config',
  summary:
    "Print the configuration of the project's running broker, and the source of each value. If " +
    "none is running, or with a file or a setting, print the one that 'samsa start' would use",
  operands: ['[server.properties]'],
  options: {
    ...CONFIGURATION_OPTIONS,
    unused: { type: 'boolean', doc: 'Print the Apache Kafka keys that Samsa accepts but ignores' },
    json: { type: 'boolean', doc: 'Print every key as JSON' },
  },
  examples: ['samsa config', 'samsa config config/server.properties --unused'],
} as const satisfies CommandDeclaration

interface Row {
  readonly name: string
  readonly value: string | null
  readonly source: string
  readonly used: boolean
  readonly documentation: string
}

type Invocation = Arguments<typeof configDeclaration>
type Value = Pick<Row, 'value' | 'source'>

interface Values {
  /** The sentence that says whose values these are. */
  readonly about: string
  readonly of: (name: BrokerKeyName) => Value
}

const DATA_DIRECTORY = 'data directory'
const NEXT_START = 'These are the values of the next start.'

export async function config(context: CommandContext, words: readonly string[]): Promise<number> {
  const invocation = parseArguments(configDeclaration, words)
  const { json, unused } = invocation.options
  const values = await valuesOf(context, invocation)
  const rows = brokerKeyNames().map((name) => rowOf(name, values.of(name)))
  if (json) {
    context.out(`${JSON.stringify(unused ? rows.filter((row) => !row.used) : rows, null, 2)}\n`)
    context.error(`${values.about}\n`)
    return 0
  }
  for (const { name, value, source } of rows.filter((row) => row.used !== unused))
    context.out(`${name}=${value ?? ''}${source === 'default' ? '' : `  # ${source}`}\n`)
  context.out(`# ${values.about}\n`)
  context.out(`# The native module is ${accelerator().isNative ? '' : 'not '}in use.\n`)
  return 0
}

async function valuesOf(context: CommandContext, invocation: Invocation): Promise<Values> {
  const { options, operands } = invocation
  const directory = options['data-dir']
  // With a file or a setting, the user asks about another start than that of the running broker.
  const isAboutStart =
    [operands, options.set, options.override, options.port ?? []].flat().length > 0
  const broker = isAboutStart
    ? undefined
    : await (directory === undefined ? projectBroker(context) : brokerIn(context, directory))
  if (broker === undefined)
    return { about: NEXT_START, of: await nextStartValues(context, invocation) }
  const described = await runningValues(context, broker)
  const running = `the broker that is running in ${broker.directory}`
  if (described !== undefined)
    return { about: `These are the values of ${running}.`, of: describedValues(described) }
  return {
    about: `${NEXT_START} To ask ${running}, use 'samsa kafka configs'.`,
    of: await nextStartValues(context, invocation),
  }
}

async function nextStartValues(
  context: CommandContext,
  invocation: Invocation,
): Promise<Values['of']> {
  const { operands } = invocation
  const file = await projectFileFor(context, invocation)
  const options = { ...invocation.options, project: file && configurationIn(file) }
  const loaded = loadConfiguration(context, operands[0], options)
  for (const warning of loaded.warnings)
    context.error(`samsa: ${withProgramName(warning, context.program)}\n`)
  const seeded = seededSettings(context.fs, loaded)
  const layers = layersOnDisk(
    context.fs,
    loadConfiguration(context, operands[0], { ...options, set: [...seeded, ...options.set] }),
  )
  return (name) => {
    const isStored =
      layers.brokerOverrides.has(name) ||
      layers.clusterOverrides.has(name) ||
      seeded.some((setting) => setting.startsWith(`${name}=`))
    const source = isStored ? DATA_DIRECTORY : loaded.sourceOf(name)
    return { value: effectiveText(layers, name), source }
  }
}

function describedValues(described: DescribedConfigs['configs']): Values['of'] {
  const byName = new Map(described.map((entry) => [entry.name, entry]))
  // A broker does not list Samsa's own keys unless they are set.
  const set = described.flatMap(({ name, value }) =>
    ['samsa.profile', 'samsa.shortcuts'].includes(name) ? `${name}=${value}` : [],
  )
  const unlisted = loadConfig({ set })
  return (name) => {
    const entry = byName.get(name)
    if (entry === undefined) return { value: unlisted.text(name), source: unlisted.sourceOf(name) }
    if (entry.configSource === CONFIG_SOURCE.default)
      return { value: entry.value, source: 'default' }
    const source = entry.configSource === CONFIG_SOURCE.static ? 'start' : DATA_DIRECTORY
    // A broker never returns a password.
    return { value: entry.isSensitive ? '' : entry.value, source }
  }
}

function rowOf(name: BrokerKeyName, { value, source }: Value): Row {
  const key = brokerKey(name)!
  return {
    name,
    value: key.kind === 'password' && value !== null ? '(hidden)' : value,
    source,
    used: key.used,
    documentation: key.doc,
  }
}
