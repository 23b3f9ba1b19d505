// Supports --zookeeper in the Kafka 3 layout, which `samsa kafka-home` and containers select.
import { retry } from '../../../base/retry.ts'
import { LAYOUT_VARIABLE, standInAddress } from '../../config/kafka-layout.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { withClient } from '../shared/connection.ts'
import type { CommandContext } from '../shared/context.ts'
import { bracketIpv6 } from '../shared/hints.ts'
import { notice } from '../shared/notice.ts'
import { describeCluster } from '../../client/admin/cluster.ts'
import { type ToolDeclaration, ToolError, ToolFailure } from './options.ts'

const TIMEOUT_MS = 30_000

export function isZooKeeperOption(word: string): boolean {
  return /^--?zookeeper(=|$)/.test(word)
}

/** Kafka 3 kept the option in kafka-configs.sh, for SCRAM users and for brokers that are down. */
export function zooKeeperRemoval({ name }: ToolDeclaration): string {
  return `Kafka ${name === 'kafka-configs' ? 4 : 3} removed --zookeeper.`
}

/** Replaces --zookeeper with --bootstrap-server. Rejects with ToolError. */
export async function resolveZooKeeper(
  context: CommandContext,
  declaration: ToolDeclaration,
  words: readonly string[],
) {
  const at = words.findIndex(isZooKeeperOption)
  if (at < 0 || context.environment[LAYOUT_VARIABLE] !== '3') return words
  const inline = words[at]!.split('=')[1]
  const value = inline ?? words[at + 1]
  if (!value || value.startsWith('-'))
    throw new ToolFailure('Option zookeeper requires an argument')
  const others = words.toSpliced(at, inline === undefined ? 2 : 1)
  // In kafka-reassign-partitions, --broker-list has broker IDs and is no alias.
  const names = others.flatMap((word) => /^--?([^=]+)/.exec(word)?.[1] ?? [])
  const { aliases } = declaration
  const hasServers = names.some((name) => (aliases?.[name] ?? name) === 'bootstrap-server')
  // A container adds --bootstrap-server to the commands with which Testcontainers creates users.
  if (hasServers && declaration.name === 'kafka-configs') return others
  context.error(notice(`${zooKeeperRemoval(declaration)} Use --bootstrap-server instead.`))
  if (hasServers) return others
  const address = standInAddress(value, '--zookeeper')
  const servers = await retry(context.clock, () => findBrokers(context, address), {
    timeoutMs: TIMEOUT_MS,
    isRetriable: (error) => error instanceof ToolError,
    outageMs: 2000,
    onOutage: ({ message }) => context.error(notice(`${message} Waiting up to 30 s.`)),
  })
  return [...others, '--bootstrap-server', servers]
}

async function findBrokers(context: CommandContext, address: string): Promise<string> {
  const { brokers } = await withClient(context, address, (client) => describeCluster(client), {
    checksCluster: false,
  }).catch((error: unknown) => {
    if (!(error instanceof StartFailure)) throw error
    throw new ToolError(`No controller responds at ${address}. Run zookeeper-server-start.`)
  })
  if (brokers.length === 0) throw new ToolError(`No broker has joined the controller ${address}.`)
  return brokers.map(({ host, port }) => `${bracketIpv6(host)}:${port}`).join(',')
}
