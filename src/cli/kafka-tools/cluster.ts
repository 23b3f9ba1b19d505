// Implements kafka-cluster, which prints the cluster id, lists the broker endpoints and unregisters
// brokers.
import { errors } from '../../../protocol/errors.ts'
import type { Client } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import { describeCluster, unregisterBroker } from '../../client/admin/cluster.ts'
import { BOOTSTRAP_OPTIONS, bootstrapNodesOf } from './bootstrap-options.ts'
import { column, autoWidthColumn, tableText } from './columns.ts'
import { javaError } from './java-error.ts'
import { type ToolDeclaration, ToolFailure, type ToolOptions, ToolError } from './options.ts'
import { rejectCombination, withToolClient } from './tool-client.ts'

export const clusterTool = {
  name: 'kafka-cluster',
  summary:
    'Print the cluster id (cluster-id), list the brokers (list-endpoints) or unregister a ' +
    'decommissioned broker (unregister --id N)',
  actions: { 'cluster-id': '', 'list-endpoints': 'include-fenced-brokers', unregister: 'id' },
  options: {
    ...BOOTSTRAP_OPTIONS,
    id: ['value', 'With unregister, remove the broker with this id'],
    'include-fenced-brokers': [
      'flag',
      'With list-endpoints, include fenced brokers, such as those that are not running',
    ],
  },
  aliases: {
    b: 'bootstrap-server',
    C: 'bootstrap-controller',
    c: 'command-config',
    config: 'command-config',
    i: 'id',
  },
} as const satisfies ToolDeclaration

const ACTIONS: Readonly<Record<string, (client: Client, options: ToolOptions) => Promise<string>>> =
  { 'cluster-id': clusterId, 'list-endpoints': listEndpoints, unregister }

export async function describedCluster(
  context: CommandContext,
  options: ToolOptions,
): Promise<number> {
  const [name = ''] = options.typed.operands
  if (!Object.hasOwn(ACTIONS, name)) {
    throw new ToolFailure(`kafka-cluster requires a subcommand: ${Object.keys(ACTIONS).join(', ')}`)
  }
  if (name === 'unregister' && options.number('id') === undefined) {
    throw new ToolFailure('kafka-cluster unregister requires --id with the id of the broker')
  }
  const servers = bootstrapNodesOf(options, 'Missing required argument "[bootstrap-server]"')
  rejectCombination(options, 'include-fenced-brokers', ['bootstrap-controller'])
  return withToolClient(context, servers, async (client) => {
    context.out(await ACTIONS[name]!(client, options))
    return 0
  })
}

export async function requestedCluster(client: Client, options: ToolOptions) {
  const response = await describeCluster(client, {
    withFenced:
      options.typed.operands[0] === 'list-endpoints' && options.has('include-fenced-brokers'),
    ofControllers: options.has('bootstrap-controller'),
  })
  if (response.errorCode === errors.NONE) return response
  throw new ToolError(javaError(response.errorCode, response.errorMessage))
}

async function clusterId(client: Client, options: ToolOptions): Promise<string> {
  return `Cluster ID: ${(await requestedCluster(client, options)).clusterId}\n`
}

async function listEndpoints(client: Client, options: ToolOptions): Promise<string> {
  const { brokers } = await requestedCluster(client, options)
  const areControllers = options.has('bootstrap-controller')
  const columns = [
    column('ID', 10),
    autoWidthColumn('HOST', 0),
    column('PORT', 10),
    column('RACK', 10),
    ...(areControllers ? [] : [column('STATE', 10)]),
    column('ENDPOINT_TYPE', 15),
  ]
  const rows = brokers.map(({ brokerId, host, port, rack, isFenced }) => {
    const rest = areControllers ? ['controller'] : [isFenced ? 'fenced' : 'unfenced', 'broker']
    return [brokerId, host, port, rack ?? 'null', ...rest]
  })
  return tableText(columns, rows)
}

async function unregister(client: Client, options: ToolOptions): Promise<string> {
  const brokerId = options.number('id')!
  const { errorCode, errorMessage } = await unregisterBroker(client, brokerId)
  if (errorCode !== errors.NONE) throw new ToolError(javaError(errorCode, errorMessage))
  return `Broker ${brokerId} is no longer registered.\n`
}
