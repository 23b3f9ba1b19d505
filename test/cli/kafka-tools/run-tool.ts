// Runs one of Apache's tools on a broker in memory and takes what it prints.
import { acls, aclsTool } from '../../../src/cli/kafka-tools/acls.ts'
import { configs, configsTool } from '../../../src/cli/kafka-tools/configs.ts'
import { clientMetrics, clientMetricsTool } from '../../../src/cli/kafka-tools/client-metrics.ts'
import { clusterTool, describedCluster } from '../../../src/cli/kafka-tools/cluster.ts'
import {
  consoleConsumer,
  consoleConsumerTool,
} from '../../../src/cli/kafka-tools/console-consumer.ts'
import {
  consoleProducer,
  consoleProducerTool,
} from '../../../src/cli/kafka-tools/console-producer.ts'
import { consumerGroups, consumerGroupsTool } from '../../../src/cli/kafka-tools/consumer-groups.ts'
import {
  consumerPerformance,
  consumerPerformanceTool,
} from '../../../src/cli/kafka-tools/consumer-performance.ts'
import {
  delegationTokens,
  delegationTokensTool,
} from '../../../src/cli/kafka-tools/delegation-tokens.ts'
import { deleteRecords, deleteRecordsTool } from '../../../src/cli/kafka-tools/delete-records.ts'
import { features, featuresTool } from '../../../src/cli/kafka-tools/features.ts'
import { getOffsets, getOffsetsTool } from '../../../src/cli/kafka-tools/get-offsets.ts'
import { groups, groupsTool } from '../../../src/cli/kafka-tools/groups.ts'
import { leaderElection, leaderElectionTool } from '../../../src/cli/kafka-tools/leader-election.ts'
import { logDirs, logDirsTool } from '../../../src/cli/kafka-tools/log-dirs.ts'
import { metadataQuorum, metadataQuorumTool } from '../../../src/cli/kafka-tools/metadata-quorum.ts'
import {
  parseToolOptions,
  type ToolDeclaration,
  ToolFailure,
  type ToolOptions,
  ToolError,
} from '../../../src/cli/kafka-tools/options.ts'
import {
  producerPerformance,
  producerPerformanceTool,
} from '../../../src/cli/kafka-tools/producer-performance.ts'
import {
  reassignPartitions,
  reassignPartitionsTool,
} from '../../../src/cli/kafka-tools/reassign-partitions.ts'
import { shareGroups, shareGroupsTool } from '../../../src/cli/kafka-tools/share-groups.ts'
import { streamsGroups, streamsGroupsTool } from '../../../src/cli/kafka-tools/streams-groups.ts'
import { topics, topicsTool } from '../../../src/cli/kafka-tools/topics.ts'
import type { CommandContext } from '../../../src/cli/context.ts'
import type { Network } from '../../../src/net/network.ts'
import type { BrokerHarness } from '../../support/broker-harness.ts'
import { fakeContext } from '../fake-context.ts'

type Run = (context: CommandContext, options: ToolOptions) => Promise<number>

// Not through the lazy loading of tools.ts: virtual time would run out before a real import.
const TOOLS: Readonly<Record<string, readonly [ToolDeclaration, Run]>> = {
  topics: [topicsTool, topics],
  producer: [consoleProducerTool, consoleProducer],
  consumer: [consoleConsumerTool, consoleConsumer],
  groups: [consumerGroupsTool, consumerGroups],
  'share-groups': [shareGroupsTool, shareGroups],
  'all-groups': [groupsTool, groups],
  streams: [streamsGroupsTool, streamsGroups],
  configs: [configsTool, configs],
  'client-metrics': [clientMetricsTool, clientMetrics],
  offsets: [getOffsetsTool, getOffsets],
  'log-dirs': [logDirsTool, logDirs],
  'delete-records': [deleteRecordsTool, deleteRecords],
  election: [leaderElectionTool, leaderElection],
  reassign: [reassignPartitionsTool, reassignPartitions],
  quorum: [metadataQuorumTool, metadataQuorum],
  'producer-perf': [producerPerformanceTool, producerPerformance],
  'consumer-perf': [consumerPerformanceTool, consumerPerformance],
  cluster: [clusterTool, describedCluster],
  acls: [aclsTool, acls],
  tokens: [delegationTokensTool, delegationTokens],
  features: [featuresTool, features],
}

interface RunOptions {
  readonly input?: string
  readonly file?: unknown
  /** What it holds, if that is no JSON. */
  readonly text?: string
  /** Lets the clock run meanwhile. */
  readonly takesTime?: boolean
  /** That of the broker where nothing is said; one that logs in. */
  readonly network?: Network
}

/** What a command line prints; a failure is the last line. `file` is the content of /file.json. */
export async function run(
  bench: BrokerHarness,
  line: string,
  options?: RunOptions,
): Promise<string> {
  return (await sayings(bench, line, options)).out
}

/** The same with the standard error. */
export async function sayings(bench: BrokerHarness, line: string, options: RunOptions = {}) {
  const tool = launch(bench, line, options)
  if (options.takesTime === true) await tool.until(tool.isOver)
  await bench.settled(tool.ended)
  return tool.printed
}

const LONGEST_MS = 60_000
/** Promises between a reply and what follows from it. */
const STEPS = 30

/** Starts a tool, which goes on while the clock of the bench runs. */
export function launch(
  bench: BrokerHarness,
  line: string,
  { input = '', file = {}, text, network = bench.network }: RunOptions = {},
) {
  const context = fakeContext({
    network: async () => network,
    clock: bench.clock,
    input: async function* () {
      yield Buffer.from(input)
    },
  })
  context.addFile('/file.json', text ?? JSON.stringify(file))
  const [name, ...words] = line.split(' ')
  const [declaration, tool] = TOOLS[name!]!
  const state = { isOver: false }
  const work = async (): Promise<void> => {
    try {
      const all = [...words, '--bootstrap-server', '127.0.0.1:9092']
      await tool(context, parseToolOptions(declaration, all))
    } catch (error) {
      if (!(error instanceof ToolFailure || error instanceof ToolError)) throw error
      context.printed.out += error.message
    }
  }
  const ended = work()
  const finish = (): void => {
    state.isOver = true
  }
  ended.then(finish, finish)
  return {
    printed: context.printed,
    ended,
    isOver: () => state.isOver,
    /** Lets the clock run, so many milliseconds at a time. */
    async until(isReached: () => boolean, stepMs = 1): Promise<void> {
      for (let ms = 0; !isReached(); ms += stepMs) {
        if (ms >= LONGEST_MS) throw new Error('the tool does not get there')
        bench.advance(stepMs)
        for (let i = 0; i < STEPS; i++) await Promise.resolve()
      }
    },
  }
}
