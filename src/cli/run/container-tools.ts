// Runs the Kafka tools that a test executes in a container of `samsa run --testcontainers`. They
// run in this process, and can reach only that container's broker.
import path from 'node:path'
import { ownValue } from '../../../base/own-value.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { type Container, emptyFiles } from '../../docker-api/container.ts'
import { LAYOUT_VARIABLE } from '../../config/kafka-layout.ts'
import {
  type ExecResult,
  EXIT_NOT_ALLOWED,
  EXIT_NOT_FOUND,
  rejectedResult,
  ZOOKEEPER_PORT,
} from '../../docker-api/exec.ts'
import { USE_REAL_REDPANDA } from '../../docker-api/redpanda/start-command.ts'
import type { Network } from '../../net/network.ts'
import { parseToolOptions, ToolFailure } from '../kafka-tools/options.ts'
import { runKafkaTool, TOOLS } from '../kafka-tools/tools.ts'
import type { CommandContext } from '../shared/context.ts'
import { WITHOUT_PROCESS } from '../shared/without-process.ts'

/** The tools and their allowed options. None of the options names a file or another server. */
const ALLOWED_OPTIONS: Readonly<Record<string, string>> = {
  topics:
    'list describe create alter delete topic partitions replication-factor replica-assignment ' +
    'config if-not-exists if-exists exclude-internal topics-with-overrides ' +
    'unavailable-partitions under-replicated-partitions under-min-isr-partitions ' +
    'at-min-isr-partitions topic-id',
  configs:
    'describe alter entity-type entity-name entity-default topic broker broker-defaults group ' +
    'user user-defaults client client-defaults all add-config delete-config force',
  'consumer-groups':
    'list describe delete reset-offsets delete-offsets group all-groups offsets members state ' +
    'verbose type topic all-topics to-earliest to-latest to-current to-offset shift-by ' +
    'to-datetime by-duration export dry-run execute',
  acls:
    'list add remove topic group cluster transactional-id resource-pattern-type operation ' +
    'allow-principal deny-principal allow-host deny-host principal producer consumer idempotent ' +
    'force',
  'broker-api-versions': '',
}

/** The broker is in this process, so a tool has to wait only if the container is stopping. */
const TOOL_PROPERTIES = new Map([['default.api.timeout.ms', '5000']])

export async function executeTool(
  context: CommandContext,
  container: Container,
  words: readonly string[],
): Promise<ExecResult> {
  const program = path.posix.basename(words[0] ?? '')
  const tool = /^kafka-([a-z-]+)(?:\.sh)?$/.exec(program)?.[1] ?? ''
  const network = container.service?.toolNetwork
  if (container.spec.image.kind === 'redpanda') {
    return rejectedResult(
      EXIT_NOT_FOUND,
      `Samsa cannot execute '${program}' in a Redpanda container, which has no rpk or other ` +
        `programs under Samsa. Use a Kafka client. ${USE_REAL_REDPANDA}`,
    )
  }
  if (network === undefined || ownValue(ALLOWED_OPTIONS, tool) === undefined) {
    const tools = Object.keys(ALLOWED_OPTIONS).map((name) => `kafka-${name}`)
    return rejectedResult(
      EXIT_NOT_FOUND,
      `Samsa cannot execute '${program}' in this container. A running Kafka container has only ` +
        `${tools.join(', ')}. Use a Kafka client instead, or run this test with Docker.`,
    )
  }
  try {
    const allowed = await allowedArguments(container, tool, words.slice(1))
    return await runTool(context, network, [tool, ...allowed])
  } catch (error) {
    if (!(error instanceof ToolFailure)) throw error
    return rejectedResult(EXIT_NOT_ALLOWED, `Samsa cannot execute ${program}: ${error.message}.`)
  }
}

/** Rebuilds the tool's arguments from its allowed options. Throws ToolFailure for any other. */
async function allowedArguments(
  container: Container,
  tool: string,
  words: readonly string[],
): Promise<string[]> {
  const { declaration } = await TOOLS[tool]!()
  const allowed = ['help', 'version', ...ALLOWED_OPTIONS[tool]!.split(' ')]
  // The Node.js module creates SCRAM users through ZooKeeper.
  const withoutEffect = { ...declaration.withoutEffect, zookeeper: 'value' } as const
  const { inOrder } = parseToolOptions({ ...declaration, withoutEffect }, words).typed
  return inOrder.flatMap(([name, value]) => {
    if (name === 'bootstrap-server' || name === 'zookeeper') {
      const server = `--bootstrap-server=localhost:${ownPort(container, name, value!)}`
      return name === 'zookeeper' ? [`--zookeeper=${value}`, server] : server
    }
    if (allowed.includes(name)) return value === undefined ? `--${name}` : `--${name}=${value}`
    throw new ToolFailure(
      `--${name} is not allowed in a container. Remove it; the tools need no credentials`,
    )
  })
}

/** Throws ToolFailure unless the address belongs to the container itself. */
function ownPort(container: Container, option: string, address: string): number {
  const [, host = '', port] = /^(?:[\w-]+:\/\/)?([^:,/]*):(\d+)$/.exec(address) ?? []
  const aliases = [...container.aliases.values()].flat()
  const names = ['', 'localhost', '127.0.0.1', '0.0.0.0', container.hostname, container.name]
  const isOpen =
    option === 'zookeeper'
      ? Number(port) === ZOOKEEPER_PORT
      : container.network.isListening(Number(port))
  // The tools' network leads from any other port, such as ZooKeeper's, to the first listener.
  if (isOpen && (names.includes(host) || aliases.includes(host))) return Number(port)
  throw new ToolFailure(
    `${address} is not an address of this container. Use localhost with a port from ` +
      'KAFKA_LISTENERS',
  )
}

/** The tool gets no files, variables or processes, and can connect only to `network`. */
async function runTool(
  { program, clock, random, pause, uptime }: CommandContext,
  network: Network,
  words: readonly string[],
): Promise<ExecResult> {
  const printed = { stdout: '', stderr: '' }
  const out = (text: string | Uint8Array): void => {
    printed.stdout += typeof text === 'string' ? text : Buffer.from(text).toString()
  }
  const context: CommandContext = {
    ...WITHOUT_PROCESS,
    program,
    programAnywhere: program,
    clock,
    random,
    pause,
    uptime,
    // Only the Kafka 3 layout accepts --zookeeper.
    environment: { [LAYOUT_VARIABLE]: '3' },
    fs: emptyFiles(clock),
    network: () => Promise.resolve(network),
    clientProperties: TOOL_PROPERTIES,
    out,
    log: out,
    error: (text) => void (printed.stderr += text),
  }
  try {
    const exitCode = await runKafkaTool(context, words)
    return { exitCode, ...printed }
  } catch (error) {
    if (!(error instanceof StartFailure)) throw error
    return { exitCode: 1, stdout: printed.stdout, stderr: `${printed.stderr}${error.message}\n` }
  }
}
