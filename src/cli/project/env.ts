// `samsa env` gives applications the addresses of the running broker. It sets no SAMSA_ variable,
// because Samsa's commands and test fixtures would follow it to this broker from any project.
import { posixWord } from '../../../base/shell-words.ts'
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import { splitCommand } from '../shared/child-command.ts'
import { type ClientTargets, clientVariables } from '../shared/client-variables.ts'
import { withClient } from '../shared/connection.ts'
import type { CommandContext } from '../shared/context.ts'
import {
  expecting,
  explainRegistryLogin,
  onceStarted,
  readyProjectBroker,
  RUN_REGISTRY,
  RUN_SERVERS,
} from '../shared/default-cluster.ts'
import { proxyVariables } from '../shared/proxy-variables.ts'

export const envDeclaration = {
  name: 'env',
  summary:
    "Print the variables with which clients find the project's running broker, such as " +
    'KAFKA_BOOTSTRAP_SERVERS and SCHEMA_REGISTRY_URL, or run a command with them',
  operands: ['--', '[COMMAND...]'],
  options: {
    format: {
      type: 'string',
      value: 'FORMAT',
      doc: 'Print a script for a POSIX shell, a .env file or an object: shell, dotenv or json (default: shell)',
    },
    json: { type: 'boolean', doc: 'Like --format json' },
  },
  examples: [
    'samsa env -- npm run dev',
    'samsa env --format dotenv > .env.kafka',
    'eval "$(samsa env)"',
  ],
  aliases: {
    options: [
      { typed: '--dotenv', means: '--format dotenv' },
      { typed: '-o|--output json', means: '--json' },
      { typed: '-o|--output|--format env', means: '--format dotenv' },
    ],
  },
} as const satisfies CommandDeclaration

type Variables = Readonly<Record<string, string>>

const FORMATS = new Map<string, (variables: Variables) => string>([
  [
    'shell',
    (variables) => linesOf(variables, (name, value) => `export ${name}=${posixWord(value)}`),
  ],
  // Addresses need no quotes, which `docker run --env-file` would take literally.
  ['dotenv', (variables) => linesOf(variables, (name, value) => `${name}=${value}`)],
  ['json', (variables) => `${JSON.stringify(variables)}\n`],
])

export async function env(context: CommandContext, words: readonly string[]): Promise<number> {
  const { own, command } = splitCommand(envDeclaration, words)
  const { options } = parseArguments({ ...envDeclaration, operands: [] }, own)
  const name = options.json ? 'json' : options.format
  const format = FORMATS.get(name ?? 'shell')
  if (format === undefined)
    throw usageFailure(`Invalid value '${name}' for --format: expected shell, dotenv or json.`)
  if (name !== undefined && command.length > 0)
    throw usageFailure('With a command, samsa env prints nothing, so it takes no format.')
  const variables = clientVariables(await targetsOf(context))
  if (command.length === 0) {
    context.out(format(variables))
    return 0
  }
  const { environment } = context
  return context.run(command, { ...environment, ...proxyVariables(environment), ...variables })
}

/** Rejects with StartFailure. */
async function targetsOf(context: CommandContext): Promise<ClientTargets> {
  const { environment } = context
  const ofRun = environment[RUN_SERVERS]
  if (ofRun) {
    return targetsAt(ofRun, {
      registryUrl: environment[RUN_REGISTRY] && environment['SCHEMA_REGISTRY_URL'],
      mqttUrl: environment['MQTT_URL'],
      restProxyUrl: environment['REST_PROXY_URL'],
    })
  }
  const broker = await onceStarted(context, () => readyProjectBroker(context))
  if (broker?.state !== 'running') {
    throw new StartFailure(
      "Found no running broker of this project with a known address. Run 'samsa start --detach' first.",
    )
  }
  if (broker.clusterId !== undefined)
    await withClient(expecting(context, broker), broker.servers, () => Promise.resolve())
  explainRegistryLogin(context, broker, (url) => `give your application the URL ${url}`)
  return targetsAt(broker.servers, broker)
}

function targetsAt(
  servers: string,
  urls: Partial<Record<'registryUrl' | 'mqttUrl' | 'restProxyUrl', string | undefined>>,
): ClientTargets {
  const { registryUrl, mqttUrl, restProxyUrl } = urls
  const registry = registryUrl ? { url: registryUrl } : undefined
  return { java: { 'bootstrap.servers': servers }, registry, mqttUrl, restProxyUrl }
}

function linesOf(variables: Variables, line: (name: string, value: string) => string): string {
  return Object.entries(variables)
    .map(([name, value]) => `${line(name, value)}\n`)
    .join('')
}
