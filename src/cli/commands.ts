// The table of `samsa` commands and the dispatcher. Each command is imported on demand, so that
// `start` does not pay for loading the others.
import { findCommand, type FoundCommand } from './command-aliases.ts'
import { withOwnOptions } from './option-aliases.ts'
import { splitCommand } from './shared/child-command.ts'
import { withEscapedOutput } from './shared/untrusted-output.ts'
import { codeOf } from '../../storage/fs/fs-error.ts'
import {
  columns,
  type CommandDeclaration,
  helpOf,
  repeatedOptions,
  tokensOf,
} from './shared/arguments.ts'
import type { CommandContext } from './shared/context.ts'
import { errorText } from './shared/error-text.ts'
import { rejectUnexpandedHome } from './shared/home-folder.ts'
import { copiedConfigHint, withProgramName } from './shared/hints.ts'
import { withServerLog } from './start/server-log.ts'
import { LAYOUT_VARIABLE } from '../config/kafka-layout.ts'
import { likelyTypo } from '../../base/nearest.ts'
import { usageFailure } from '../../base/start-failure.ts'
import { nameAndVersion } from './shared/version.ts'
import { startFailureOf } from './shared/start-failure-of.ts'

/** The headings under which `samsa --help` lists the commands, in this order. */
const GROUPS = {
  broker: 'Run a broker',
  data: 'Work with topics, records and groups',
  services: 'Run services that connect to any Kafka cluster',
  maintenance: 'Inspect and maintain a broker',
  other: 'Get started',
} as const

interface Command {
  readonly name: string
  readonly group: keyof typeof GROUPS
  readonly summary: string
  /** Runs the command and resolves with its exit code. */
  readonly run: (context: CommandContext, words: readonly string[]) => Promise<number>
  /** Missing for `kafka`, whose tools have their own options. */
  readonly declaration?: () => Promise<CommandDeclaration>
}

export const COMMANDS: readonly Command[] = [
  {
    name: 'init',
    group: 'broker',
    summary: "Write samsa.yaml, which declares the project's broker",
    run: async (context, words) => (await import('./project/init.ts')).init(context, words),
    declaration: async () => (await import('./project/init.ts')).initDeclaration,
  },
  {
    name: 'start',
    group: 'broker',
    summary: 'Start a broker, in the foreground or with --detach',
    run: async (context, words) => {
      const [{ start }, { startBroker }] = await Promise.all([
        import('./start/command.ts'),
        import('../broker/local-broker.ts'),
      ])
      return start(context, words, startBroker)
    },
    declaration: async () => (await import('./start/declaration.ts')).startDeclaration,
  },
  {
    name: 'env',
    group: 'broker',
    summary: 'Give an application the addresses of the broker',
    run: async (context, words) => (await import('./project/env.ts')).env(context, words),
    declaration: async () => (await import('./project/env.ts')).envDeclaration,
  },
  {
    name: 'restart',
    group: 'broker',
    summary: 'Start the broker again with the present samsa.yaml',
    run: async (context, words) => (await import('./project/restart.ts')).restart(context, words),
    declaration: async () => (await import('./project/restart.ts')).restartDeclaration,
  },
  {
    name: 'reset',
    group: 'broker',
    summary: "Delete the broker's data, and load the seed again",
    run: async (context, words) => (await import('./project/reset.ts')).reset(context, words),
    declaration: async () => (await import('./project/reset.ts')).resetDeclaration,
  },
  {
    name: 'status',
    group: 'broker',
    summary: 'Show the state and addresses of the broker',
    run: async (context, words) => (await import('./background/status.ts')).status(context, words),
    declaration: async () => (await import('./background/status.ts')).statusDeclaration,
  },
  {
    name: 'logs',
    group: 'broker',
    summary: 'Print the log messages of a background broker',
    run: async (context, words) => (await import('./background/logs.ts')).logs(context, words),
    declaration: async () => (await import('./background/logs.ts')).logsDeclaration,
  },
  {
    name: 'stop',
    group: 'broker',
    summary: 'Stop the broker',
    run: async (context, words) => (await import('./background/stop.ts')).stop(context, words),
    declaration: async () => (await import('./background/stop.ts')).stopDeclaration,
  },
  {
    name: 'cluster',
    group: 'broker',
    summary: 'Run a local cluster, and kill or pause its brokers',
    run: async (context, words) => (await import('./cluster/command.ts')).cluster(context, words),
    declaration: async () => (await import('./cluster/command.ts')).clusterDeclaration,
  },
  {
    name: 'run',
    group: 'broker',
    summary: 'Run tests or any other command with a temporary broker',
    run: async (context, words) => (await import('./run/command.ts')).run(context, words),
    declaration: async () => (await import('./run/command.ts')).runDeclaration,
  },
  {
    name: 'compose',
    group: 'broker',
    summary: 'Replace Kafka with Samsa in a Docker Compose project',
    run: async (context, words) => (await import('./compose/command.ts')).compose(context, words),
    declaration: async () => (await import('./compose/command.ts')).composeDeclaration,
  },
  {
    name: 'embed',
    group: 'broker',
    summary: 'Run a temporary broker that test code starts as a subprocess',
    run: async (context, words) => (await import('./embed/command.ts')).embed(context, words),
    declaration: async () => (await import('./embed/command.ts')).embedDeclaration,
  },
  {
    name: 'ready',
    group: 'broker',
    summary: 'Check whether a broker is ready, or wait until it is',
    run: async (context, words) => (await import('./ready/command.ts')).ready(context, words),
    declaration: async () => (await import('./ready/command.ts')).readyDeclaration,
  },
  {
    name: 'topics',
    group: 'data',
    summary: 'List, create, describe, alter, empty and delete topics',
    run: async (context, words) => (await import('./topics/command.ts')).topics(context, words),
    declaration: async () => (await import('./topics/command.ts')).topicsDeclaration,
  },
  {
    name: 'produce',
    group: 'data',
    summary: 'Send lines from standard input to a topic',
    run: async (context, words) => (await import('./produce/command.ts')).produce(context, words),
    declaration: async () => (await import('./produce/command.ts')).produceDeclaration,
  },
  {
    name: 'consume',
    group: 'data',
    summary: 'Print the records of a topic',
    run: async (context, words) => (await import('./consume/command.ts')).consume(context, words),
    declaration: async () => (await import('./consume/command.ts')).consumeDeclaration,
  },
  {
    name: 'groups',
    group: 'data',
    summary: 'List, describe, reset and delete consumer groups',
    run: async (context, words) => (await import('./groups/command.ts')).groups(context, words),
    declaration: async () => (await import('./groups/command.ts')).groupsDeclaration,
  },
  {
    name: 'schemas',
    group: 'data',
    summary: 'List, show, register, check and delete schemas',
    run: async (context, words) => (await import('./schemas/command.ts')).schemas(context, words),
    declaration: async () => (await import('./schemas/command.ts')).schemasDeclaration,
  },
  {
    name: 'transactions',
    group: 'data',
    summary: 'List, describe and abort transactions',
    run: async (context, words) => {
      return (await import('./transactions/command.ts')).transactions(context, words)
    },
    declaration: async () => (await import('./transactions/command.ts')).transactionsDeclaration,
  },
  {
    name: 'dead-letters',
    group: 'data',
    summary: 'List dead letters, and send them back to their sources',
    run: async (context, words) =>
      (await import('./dead-letters/command.ts')).deadLetters(context, words),
    declaration: async () => (await import('./dead-letters/command.ts')).deadLettersDeclaration,
  },
  {
    name: 'flow',
    group: 'data',
    summary: 'Show which clients write to and read from each topic',
    run: async (context, words) => (await import('./flow/command.ts')).flow(context, words),
    declaration: async () => (await import('./flow/command.ts')).flowDeclaration,
  },
  {
    name: 'findings',
    group: 'data',
    summary: 'List probable bugs and errors of clients, with their fixes',
    run: async (context, words) => (await import('./findings/command.ts')).findings(context, words),
    declaration: async () => (await import('./findings/command.ts')).findingsDeclaration,
  },
  {
    name: 'schema-registry',
    group: 'services',
    summary: 'Run a schema registry for any Kafka cluster',
    run: async (context, words) =>
      (await import('./schema-registry/command.ts')).schemaRegistry(context, words),
    declaration: async () =>
      (await import('./schema-registry/command.ts')).schemaRegistryDeclaration,
  },
  {
    name: 'rest-proxy',
    group: 'services',
    summary: 'Run a REST proxy for any Kafka cluster',
    run: async (context, words) =>
      (await import('./rest-proxy/command.ts')).restProxy(context, words),
    declaration: async () => (await import('./rest-proxy/command.ts')).restProxyDeclaration,
  },
  {
    name: 'console',
    group: 'services',
    summary: 'Open a web console for any Kafka cluster',
    run: async (context, words) =>
      (await import('./console/command.ts')).runConsole(context, words),
    declaration: async () => (await import('./console/command.ts')).consoleDeclaration,
  },
  {
    name: 'example',
    group: 'other',
    summary: 'Run a demo of MQTT, streams or replication, or copy it',
    run: async (context, words) => (await import('./example/command.ts')).example(context, words),
    declaration: async () => (await import('./example/command.ts')).exampleDeclaration,
  },
  {
    name: 'learn',
    group: 'other',
    summary: 'Learn Kafka with interactive lessons in the browser',
    run: async (context, words) => (await import('./learn/command.ts')).learn(context, words),
    declaration: async () => (await import('./learn/command.ts')).learnDeclaration,
  },
  {
    name: 'exercise',
    group: 'other',
    summary: 'Write Kafka clients or a broker, and have them checked',
    run: async (context, words) => (await import('./exercise/command.ts')).exercise(context, words),
    declaration: async () => (await import('./exercise/command.ts')).exerciseDeclaration,
  },
  {
    name: 'kafka-home',
    group: 'other',
    summary: "Create a folder that replaces Kafka's download in a tutorial",
    run: async (context, words) =>
      (await import('./kafka-home/command.ts')).kafkaHome(context, words),
    declaration: async () => (await import('./kafka-home/command.ts')).kafkaHomeDeclaration,
  },
  {
    name: 'completion',
    group: 'other',
    summary: 'Print a Tab completion script for bash, zsh or fish',
    run: async (context, words) =>
      (await import('./completion/command.ts')).completion(context, words),
    declaration: async () => (await import('./completion/command.ts')).completionDeclaration,
  },
  {
    name: 'mqtt',
    group: 'services',
    summary: 'Bridge messages between an MQTT broker and Kafka',
    run: async (context, words) => (await import('./mqtt/command.ts')).mqtt(context, words),
    declaration: async () => (await import('./mqtt/command.ts')).mqttDeclaration,
  },
  {
    name: 'seed',
    group: 'data',
    summary: 'Apply a seed folder to a running cluster',
    run: async (context, words) => (await import('./seed/command.ts')).runSeed(context, words),
    declaration: async () => (await import('./seed/command.ts')).seedDeclaration,
  },
  {
    name: 'export',
    group: 'data',
    summary: 'Write topics and records of any Kafka cluster to a seed folder',
    run: async (context, words) => (await import('./export/command.ts')).runExport(context, words),
    declaration: async () => (await import('./export/command.ts')).exportDeclaration,
  },
  {
    name: 'mirror',
    group: 'data',
    summary: 'Copy any Kafka cluster into a local broker',
    run: async (context, words) => (await import('./mirror/command.ts')).mirror(context, words),
    declaration: async () => (await import('./mirror/command.ts')).mirrorDeclaration,
  },
  {
    name: 'config',
    group: 'maintenance',
    summary: 'Print the effective configuration',
    run: async (context, words) => (await import('./config/command.ts')).config(context, words),
    declaration: async () => (await import('./config/command.ts')).configDeclaration,
  },
  {
    name: 'protocol',
    group: 'maintenance',
    summary: 'List the Kafka protocol requests that Samsa can encode and decode',
    run: async (context, words) => (await import('./protocol/command.ts')).protocol(context, words),
    declaration: async () => (await import('./protocol/command.ts')).protocolDeclaration,
  },
  {
    name: 'log',
    group: 'maintenance',
    summary: 'Inspect, verify and repair the log files of partitions',
    run: async (context, words) => (await import('./log/command.ts')).log(context, words),
    declaration: async () => (await import('./log/command.ts')).logDeclaration,
  },
  {
    name: 'kafka',
    group: 'data',
    summary: "Run the equivalents of Apache Kafka's kafka-*.sh tools",
    run: async (context, words) =>
      (await import('./kafka-tools/tools.ts')).runKafkaTool(context, words),
  },
  {
    name: 'storage',
    group: 'maintenance',
    summary: 'Format and inspect data directories, like kafka-storage.sh',
    run: async (context, words) => (await import('./storage/command.ts')).storage(context, words),
    declaration: async () => (await import('./storage/command.ts')).storageDeclaration,
  },
]

/** Runs one command line, given without the program name. Resolves with the exit code. */
export async function runCommand(
  context: CommandContext,
  words: readonly string[],
): Promise<number> {
  try {
    return await dispatch(withEscapedOutput(context), words)
  } catch (thrown) {
    const error = startFailureOf(thrown)
    if (error === undefined) throw thrown
    const { log } = withServerLog({ ...context, log: context.error })
    const isTutorial = words[0] === 'start' && context.environment[LAYOUT_VARIABLE]
    const hint = isTutorial ? copiedConfigHint(error) : ''
    log(errorText(context, error.message) + hint)
    const takenPort =
      codeOf(error.cause) === 'EADDRINUSE'
        ? await (await import('./shared/port-holder.ts')).takenPortOf(context, error)
        : undefined
    if (takenPort?.holder !== undefined)
      log(`Port ${takenPort.port} is held by ${takenPort.holder}.\n`)
    const { message, exitCode, kind } = error
    context.tellLauncher({ failure: { message, exitCode, kind, takenPort } })
    return exitCode
  }
}

async function dispatch(context: CommandContext, words: readonly string[]): Promise<number> {
  const [first, ...others] = words
  if (first === undefined || first === '--help' || first === '-h') return overview(context)
  if (first === 'help' && others.length === 0) return overview(context)
  if (first === 'help') return help(context, (await findCommand(COMMANDS, others)).name)
  if (['--version', '-V', 'version'].includes(first) || words.join() === '-v') {
    context.out(`${nameAndVersion()}\n`)
    return 0
  }
  if (first === '__complete') {
    return (await import('./completion/request.ts')).complete(context, COMMANDS, others)
  }
  // The scripts in existing folders of `samsa kafka-home` rely on the next two names.
  if (first === '__zookeeper') {
    const { standInCommand, explainSecondStart } = await import('./kafka-home/zookeeper.ts')
    return dispatch(...standInCommand(context, others)).catch(explainSecondStart)
  }
  if (first === '__run-class') {
    const { commandOfClass } = await import('./kafka-tools/run-class.ts')
    return dispatch(context, [...commandOfClass(others[0]), ...others.slice(1)])
  }
  return runFound(context, await findCommand(COMMANDS, words))
}

async function runFound(typedIn: CommandContext, found: FoundCommand): Promise<number> {
  const { name, words: typed } = found
  const command = commandNamed(name)
  // Each of the `kafka` tools and each example has its own help.
  const isExample = name === 'example' && typed[0] === 'run' && /^\w/.test(typed[1] ?? '')
  if (name !== 'kafka' && !isExample && (await wantsHelp(command, typed)))
    return help(typedIn, name)
  const declaration = await command.declaration?.()
  if (declaration === undefined) return command.run(typedIn, typed)
  const { words: rest, input } = await withOwnOptions(declaration, found)
  const context = input === undefined ? typedIn : withInput(typedIn, input)
  const { own } = splitCommand(declaration, rest)
  for (const token of tokensOf(declaration, own)) {
    if (token.kind === 'option' && declaration.options[token.name]?.value === 'DIR')
      rejectUnexpandedHome(context, token.rawName, token.value ?? '')
  }
  for (const option of repeatedOptions(declaration, own)) {
    context.error(`samsa: --${option} is repeated. Only its last value is used.\n`)
  }
  if (!('bootstrap-server' in declaration.options)) return command.run(context, rest)
  const { withDefaultCluster } = await import('./shared/default-cluster.ts')
  return command.run(...(await withDefaultCluster(context, declaration, rest)))
}

function withInput(context: CommandContext, text: string): CommandContext {
  async function* input(): AsyncGenerator<Uint8Array> {
    yield Buffer.from(text)
  }
  return { ...context, isInteractive: false, input }
}

/** Ignores a help option that belongs to a child command, as in `samsa run psql -h HOST`. */
async function wantsHelp(command: Command, words: readonly string[]): Promise<boolean> {
  const at = words.findIndex((word) => ['--help', '-h', '--'].includes(word))
  if (at === -1 || words[at] === '--') return false
  const declaration = await command.declaration?.()
  return !declaration || splitCommand(declaration, words.slice(0, at)).command.length === 0
}

function commandNamed(name: string): Command {
  const command = COMMANDS.find((one) => one.name === name)
  if (command) return command
  const near = likelyTypo(
    name,
    COMMANDS.map((one) => one.name),
  )
  const hint =
    near === undefined ? "Run 'samsa --help' for a list of commands." : `Did you mean ${near}?`
  // The value of an option may be a password.
  const shown = /^(-[^-]|--[^=]*)/.exec(name)?.[0] ?? name
  throw usageFailure(`Unknown command '${shown}'. ${hint}`)
}

async function help(context: CommandContext, name: string): Promise<number> {
  const declaration = await commandNamed(name).declaration?.()
  const text = declaration
    ? helpOf(declaration)
    : "Run 'samsa kafka' for a list of tools, and 'samsa kafka TOOL --help' for the\noptions " +
      'of a tool.\n'
  const examples = text.indexOf('\nExamples:')
  const end = examples < 0 ? text.length : examples
  context.out(text.slice(0, end) + withProgramName(text.slice(end), context.program))
  return 0
}

function overview(context: CommandContext): number {
  const width = COMMANDS.reduce((widest, { name }) => Math.max(widest, name.length), 0)
  const sections = Object.entries(GROUPS).map(([key, heading]) => {
    const members = COMMANDS.filter(({ group }) => group === key)
    const rows = members.map(({ name, summary }) => [name.padEnd(width), summary] as const)
    return `${heading}:\n${columns(rows)}`
  })
  context.out(
    `${nameAndVersion()}, a Kafka-compatible broker\n\nUsage: samsa COMMAND [OPTIONS]\n\n` +
      `${sections.join('\n')}\n` +
      "Run 'samsa COMMAND --help' for the options of a command.\n" +
      "Run 'samsa --version' to print the version.\n" +
      'Samsa is not affiliated with the Apache Software Foundation.\n',
  )
  return 0
}
