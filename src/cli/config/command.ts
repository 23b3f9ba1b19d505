// `samsa config` prints the effective configuration and the source of each value, without starting
// a broker.
import { accelerator } from '../../../base/accelerator.ts'
import { brokerKey, brokerKeyNames } from '../../config/keys/index.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import { CONFIGURATION_OPTIONS, loadConfiguration } from '../shared/configuration.ts'
import type { CommandContext } from '../shared/context.ts'
import { projectBroker } from '../shared/project-broker.ts'
import { shellWord, withProgramName } from '../shared/hints.ts'

export const configDeclaration = {
  name: 'config',
  summary: "Print the configuration that 'samsa start' would use, and the source of each value",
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

export async function config(context: CommandContext, words: readonly string[]): Promise<number> {
  const { options, operands } = parseArguments(configDeclaration, words)
  const loaded = loadConfiguration(context, operands[0], options)
  for (const warning of loaded.warnings)
    context.error(`samsa: ${withProgramName(warning, context.program)}\n`)
  const rows = brokerKeyNames().map((name) => rowOf(loaded, name))
  if (options.json) {
    const shownRows = options.unused ? rows.filter((row) => !row.used) : rows
    context.out(`${JSON.stringify(shownRows, null, 2)}\n`)
  } else
    printRows(
      context,
      rows.filter((row) => row.used !== options.unused),
    )
  // With a file or a setting, the user asks about another start than that of the running broker.
  const isAboutStart = operands.length + options.set.length + options.override.length > 0
  if (!isAboutStart && !options.unused && !options.json)
    await noteRunningBroker(context, options['data-dir'])
  return 0
}

function printRows(context: CommandContext, rows: readonly Row[]): void {
  for (const row of rows) {
    const origin = row.source === 'default' ? '' : `  # ${row.source}`
    context.out(`${row.name}=${row.value ?? ''}${origin}\n`)
  }
  context.out(`# The native module is ${accelerator().isNative ? '' : 'not '}in use.\n`)
}

/** The note comes last, where it stays on the screen. */
async function noteRunningBroker(
  context: CommandContext,
  directory: string | undefined,
): Promise<void> {
  const running = directory === undefined ? await projectBroker(context) : undefined
  if (running === undefined) return
  const address = shellWord(running.state === 'running' ? running.servers : 'HOST:PORT')
  context.error(
    'samsa: These are the values for a new start. To ask the running broker, use:\n' +
      `  ${withProgramName('samsa kafka', context.program)} configs --describe --entity-type brokers --all ` +
      `--bootstrap-server ${address}\n`,
  )
}

function rowOf(loaded: BrokerConfig, name: ReturnType<typeof brokerKeyNames>[number]): Row {
  const key = brokerKey(name)!
  const text = loaded.text(name)
  return {
    name,
    value: key.kind === 'password' && text !== null ? '(hidden)' : text,
    source: loaded.sourceOf(name),
    used: key.used,
    documentation: key.doc,
  }
}
