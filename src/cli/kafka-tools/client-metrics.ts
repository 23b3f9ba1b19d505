// Implements kafka-client-metrics, which manages the subscriptions that tell clients which metrics
// to push (KIP-714). Each subscription is a config resource. The options and output match Apache
// Kafka's tool.
import { inHashMapOrder, stringHash } from '../../../base/java-map.ts'
import { randomUuid } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Client } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import { listConfigResources } from '../../client/admin/configs.ts'
import { alterSettings, RESOURCES, settingsOf } from './configs.ts'
import { BrokerError } from './java-error.ts'
import { type ToolDeclaration, ToolFailure, type ToolOptions } from './options.ts'
import { onlyAction, rejectCombination, serversOf, withToolClient } from './tool-client.ts'

export const clientMetricsTool = {
  name: 'kafka-client-metrics',
  summary: 'List, describe, alter and delete client metrics subscriptions',
  actions: {
    alter: 'name generate-name metrics interval match',
    delete: 'name',
    describe: 'name',
    list: '',
  },
  options: {
    list: ['flag', 'List the subscription names'],
    describe: [
      'flag',
      'Show the configuration of the subscription given by --name (default: all subscriptions)',
    ],
    alter: [
      'flag',
      'Create or change a subscription. To reset --metrics, --interval or --match to its ' +
        'default, pass it an empty value',
    ],
    delete: ['flag', 'Delete a subscription'],
    'bootstrap-server': ['value', 'Connect to the broker at HOST:PORT (required)'],
    name: ['value', 'Select the subscription with this name'],
    'generate-name': ['flag', 'With --alter, create a subscription with a random UUID as its name'],
    metrics: [
      'value',
      'With --alter, subscribe to these comma-separated metric name prefixes, or * for all ' +
        'metrics',
    ],
    interval: ['value', 'With --alter, set the push interval in milliseconds'],
    match: [
      'value',
      'With --alter, select clients by comma-separated NAME=PATTERN pairs. NAME is ' +
        'client_id, client_instance_id, client_software_name, client_software_version, ' +
        'client_source_address or client_source_port',
    ],
  },
} as const satisfies ToolDeclaration

const ACTIONS = ['alter', 'delete', 'describe', 'list'] as const
type Action = (typeof ACTIONS)[number]

const TYPE = 'client-metrics'
/** Maps each option to its configuration key. */
const SETTINGS = { interval: 'interval.ms', match: 'match', metrics: 'metrics' } as const

export async function clientMetrics(
  context: CommandContext,
  options: ToolOptions,
): Promise<number> {
  const names = '--alter, --delete, --describe or --list.'
  const action = onlyAction(options, ACTIONS, `Command must include exactly one action: ${names}`)
  const servers = serversOf(options, '--bootstrap-server must be specified.')
  checkOptions(action, options)
  const name = options.has('generate-name') ? randomUuid(context.random) : options.one('name')
  try {
    return await withToolClient(context, servers, async (client) => {
      if (action === 'list') context.out(`${(await subscriptions(client)).join('\n')}\n`)
      else if (action === 'describe') context.out(await describe(client, name))
      else if (action === 'alter') context.out(await alter(client, name!, options))
      else context.out(await remove(client, name!))
      return 0
    })
  } catch (error) {
    if (!(error instanceof BrokerError)) throw error
    throw new ToolFailure(`Error while executing client metrics command : ${error.reason}`, true)
  }
}

function checkOptions(action: Action, options: ToolOptions): void {
  const ofAlter = ['generate-name', ...Object.keys(SETTINGS)]
  if (action !== 'alter') {
    rejectCombination(options, action, action === 'list' ? ['name', ...ofAlter] : ofAlter)
  }
  if (action === 'alter' && options.has('name') === options.has('generate-name')) {
    throw new ToolFailure('One of --name or --generate-name must be specified with --alter.')
  }
  const interval = options.one('interval') ?? ''
  if (!/^([-+]?\d+)?$/.test(interval) || Number(interval) !== (Number(interval) | 0)) {
    throw new ToolFailure('Invalid interval value. Enter an integer, or leave empty to reset.')
  }
  if (action === 'delete' && !options.has('name')) {
    throw new ToolFailure('A client metrics resource name must be specified with --delete.')
  }
}

async function subscriptions(client: Client): Promise<string[]> {
  const { errorCode, names } = await listConfigResources(client, RESOURCES[TYPE][0])
  if (errorCode !== errors.NONE) throw new BrokerError(errorCode, null)
  return names
}

async function describe(client: Client, wanted: string | undefined): Promise<string> {
  const all = await subscriptions(client)
  if (wanted !== undefined && !all.includes(wanted)) {
    return `The client metric resource ${wanted} doesn't exist and doesn't have dynamic config.\n`
  }
  let text = ''
  for (const name of wanted === undefined ? all : [wanted]) {
    const found = inHashMapOrder(await settingsOf(client, TYPE, name), (one) =>
      stringHash(one.name),
    )
    text += `Client metrics configs for ${name} are:\n`
    text += found.map((one) => `  ${one.name}=${one.value}\n`).join('')
  }
  return text
}

async function alter(client: Client, name: string, options: ToolOptions): Promise<string> {
  const given = Object.entries(SETTINGS)
    .filter(([option]) => options.has(option))
    .map(([option, key]) => {
      const items = options.all(option).flatMap((list) => list.split(','))
      return [key, items.filter((item) => item !== '').join(',')] as const
    })
  const added = new Map(given.filter(([, value]) => value !== ''))
  const deleted = given.map(([key]) => key).filter((key) => !added.has(key))
  await alterSettings(client, { type: TYPE, name }, { added, deleted })
  return `Altered client metrics config for ${name}.\n`
}

async function remove(client: Client, name: string): Promise<string> {
  const deleted = (await settingsOf(client, TYPE, name)).map((one) => one.name)
  await alterSettings(client, { type: TYPE, name }, { added: new Map(), deleted })
  return `Deleted client metrics config for ${name}.\n`
}
