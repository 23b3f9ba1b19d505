// Gives an option whose port is 0 the port of the last start, so that a `.env` file and running
// applications stay valid after a restart.
import type { BrokerConfig } from '../../config/load.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import type { Ports } from '../shared/broker-record.ts'
import type { BrokerDetails, CommandContext } from '../shared/context.ts'
import { PORT_OPTIONS } from '../../project/options.ts'
import type { RunningBroker } from './running-broker.ts'
import { plannedPorts, type StartPlan } from './plan.ts'

/** Returns the last ports that the plan leaves open, and that are still free. */
export async function reusablePorts(
  context: CommandContext,
  plan: StartPlan,
  last: Ports,
): Promise<Ports> {
  const planned = plannedPorts(plan)
  const taken = new Set([
    ...Object.values(planned),
    ...plan.config.listeners.map(({ port }) => port),
  ])
  const reused: Record<string, number> = {}
  for (const name of PORT_OPTIONS) {
    const port = last[name]
    if (planned[name] !== 0 || port === undefined || taken.has(port)) continue
    taken.add(port)
    if (await isFree(context, plan, port)) reused[name] = port
  }
  return reused
}

/** Whether the broker can open the port on each of its addresses. */
export async function isFree(
  context: CommandContext,
  { config, options }: StartPlan,
  port: number,
): Promise<boolean> {
  const network = await context.network()
  const hosts = [...config.listeners.map(({ host }) => host), options['mqtt-host'] ?? 'localhost']
  try {
    for (const host of new Set(hosts))
      await (await network.listen({ host, port }, () => undefined)).close()
    return true
  } catch (error) {
    if (codeOf(error) === '') throw error
    return false
  }
}

/** Returns the ports of a running broker, by option and all together. */
export function boundPorts(config: BrokerConfig, broker: RunningBroker, details: BrokerDetails) {
  const first = config.listeners.find(({ isController }) => !isController)
  const portOf = (address: string | undefined): number | undefined =>
    address === undefined ? undefined : Number(address.slice(address.lastIndexOf(':') + 1))
  const ports: Required<Ports> = {
    port: broker.listeners.find(({ name }) => name === first?.name)?.port,
    'mqtt-port': portOf(details.mqttAddress),
    'schema-registry-port': portOf(details.schemaRegistryUrl),
    'rest-port': portOf(details.restProxyUrl),
    'control-port': portOf(details.controlUrl),
    'console-port': portOf(details.consoleUrl),
  }
  const all = [...Object.values(ports), ...broker.listeners.map(({ port }) => port)]
  return { ports, allPorts: all.filter((port) => port !== undefined) }
}
