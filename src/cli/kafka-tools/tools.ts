// Implements `samsa kafka TOOL`, which bin/kafka-topics.sh and the other scripts call. It lets
// scripts and health checks written for Apache Kafka work with Samsa.
import { ownValue } from '../../../base/own-value.ts'
import { nameAndVersion } from '../shared/version.ts'
import { withCommandConfig } from '../shared/command-config.ts'
import type { CommandContext } from '../shared/context.ts'
import { withProgramName, replicationFactorHint } from '../shared/hints.ts'
import {
  ADMIN_PROPERTIES,
  parseToolOptions,
  subcommandsOf,
  type ToolDeclaration,
  ToolFailure,
  toolHelp,
  type ToolOptions,
  ToolError,
  UnknownOption,
} from './options.ts'
import { warnOfUnusedOptions } from './unused-options.ts'
import { resolveZooKeeper, zooKeeperRemoval } from './zookeeper-option.ts'

interface Tool {
  readonly declaration: ToolDeclaration
  readonly run: (context: CommandContext, options: ToolOptions) => Promise<number>
  /**
   * Returns the client properties on the command line. It is set only for a tool that accepts
   * several NAME=VALUE arguments after one option.
   */
  readonly propertiesOf?: (options: ToolOptions) => ReadonlyMap<string, string>
}

export const TOOLS: Readonly<Record<string, () => Promise<Tool>>> = {
  topics: async () => {
    const { topics, topicsTool } = await import('./topics.ts')
    return { declaration: topicsTool, run: topics }
  },
  'console-producer': async () => {
    const { consoleProducer, consoleProducerTool } = await import('./console-producer.ts')
    return { declaration: consoleProducerTool, run: consoleProducer }
  },
  'console-consumer': async () => {
    const { consoleConsumer, consoleConsumerTool } = await import('./console-consumer.ts')
    return { declaration: consoleConsumerTool, run: consoleConsumer }
  },
  'consumer-groups': async () => {
    const { consumerGroups, consumerGroupsTool } = await import('./consumer-groups.ts')
    return { declaration: consumerGroupsTool, run: consumerGroups }
  },
  'share-groups': async () => {
    const { shareGroups, shareGroupsTool } = await import('./share-groups.ts')
    return { declaration: shareGroupsTool, run: shareGroups }
  },
  'streams-groups': async () => {
    const { streamsGroups, streamsGroupsTool } = await import('./streams-groups.ts')
    return { declaration: streamsGroupsTool, run: streamsGroups }
  },
  groups: async () => {
    const { groups, groupsTool } = await import('./groups.ts')
    return { declaration: groupsTool, run: groups }
  },
  configs: async () => {
    const { configs, configsTool } = await import('./configs.ts')
    return { declaration: configsTool, run: configs }
  },
  'client-metrics': async () => {
    const { clientMetrics, clientMetricsTool } = await import('./client-metrics.ts')
    return { declaration: clientMetricsTool, run: clientMetrics }
  },
  'get-offsets': async () => {
    const { getOffsets, getOffsetsTool } = await import('./get-offsets.ts')
    return { declaration: getOffsetsTool, run: getOffsets }
  },
  'log-dirs': async () => {
    const { logDirs, logDirsTool } = await import('./log-dirs.ts')
    return { declaration: logDirsTool, run: logDirs }
  },
  'dump-log': async () => {
    const { dumpLog, dumpLogTool } = await import('./dump-log.ts')
    return { declaration: dumpLogTool, run: dumpLog }
  },
  'delete-records': async () => {
    const { deleteRecords, deleteRecordsTool } = await import('./delete-records.ts')
    return { declaration: deleteRecordsTool, run: deleteRecords }
  },
  acls: async () => {
    const { acls, aclsTool } = await import('./acls.ts')
    return { declaration: aclsTool, run: acls }
  },
  'delegation-tokens': async () => {
    const { delegationTokens, delegationTokensTool } = await import('./delegation-tokens.ts')
    return { declaration: delegationTokensTool, run: delegationTokens }
  },
  'leader-election': async () => {
    const { leaderElection, leaderElectionTool } = await import('./leader-election.ts')
    return { declaration: leaderElectionTool, run: leaderElection }
  },
  'reassign-partitions': async () => {
    const { reassignPartitions, reassignPartitionsTool } = await import('./reassign-partitions.ts')
    return { declaration: reassignPartitionsTool, run: reassignPartitions }
  },
  'metadata-quorum': async () => {
    const { metadataQuorum, metadataQuorumTool } = await import('./metadata-quorum.ts')
    return { declaration: metadataQuorumTool, run: metadataQuorum }
  },
  cluster: async () => {
    const { clusterTool, describedCluster } = await import('./cluster.ts')
    return { declaration: clusterTool, run: describedCluster }
  },
  features: async () => {
    const { features, featuresTool } = await import('./features.ts')
    return { declaration: featuresTool, run: features }
  },
  'producer-perf-test': async () => {
    const tool = await import('./producer-performance.ts')
    const { producerPerformanceTool: declaration, producerPerformance: run } = tool
    return { declaration, run, propertiesOf: tool.loadProperties }
  },
  'consumer-perf-test': async () => {
    const tool = await import('./consumer-performance.ts')
    return { declaration: tool.consumerPerformanceTool, run: tool.consumerPerformance }
  },
  'broker-api-versions': async () => {
    const { brokerApiVersions, brokerApiVersionsTool } = await import('./broker-api-versions.ts')
    return { declaration: brokerApiVersionsTool, run: brokerApiVersions }
  },
}

const PROPERTY_OPTIONS = ['consumer-property', 'producer-property', 'command-property']

const INSTEAD_OF_ZOOKEEPER =
  'Use --bootstrap-server localhost:9092 instead, or\n' +
  "run 'samsa kafka-home DIR --layout 3' for scripts that accept it.\n"

/** Runs the named tool and resolves with its exit code. */
export async function runKafkaTool(
  context: CommandContext,
  [typed = '', ...words]: readonly string[],
): Promise<number> {
  // Accept the script's full name too, because users paste commands that contain it.
  const name = typed.replace(/^kafka-/, '').replace(/\.sh$/, '')
  const load = ownValue(TOOLS, name)
  if (load === undefined) {
    const wantsHelp = typed === '' || typed === '--help'
    if (!wantsHelp) context.error(`samsa: Unknown Kafka tool '${typed}'.\n`)
    context.out(
      'Usage: samsa kafka TOOL [OPTIONS]\n\n' +
        "Run the equivalent of Apache Kafka's kafka-TOOL.sh script.\n\nTools:\n" +
        Object.keys(TOOLS)
          .map((tool) => `  ${tool}\n`)
          .join(''),
    )
    return wantsHelp ? 0 : 2
  }
  const tool = await load()
  const { declaration } = tool
  try {
    const options = parseToolOptions(
      declaration,
      await resolveZooKeeper(context, declaration, words),
      words,
    )
    if (options.has('version')) {
      context.out(`${nameAndVersion()}\n`)
      return 0
    }
    if (declaration.isStrict && options.has('help')) {
      context.out(toolHelp(declaration))
      return 0
    }
    if (options.has('help') || (words.length === 0 && !declaration.isStrict)) {
      context.error(toolHelp(declaration))
      return 1
    }
    return await runTool(context, tool, options)
  } catch (error) {
    if (error instanceof ToolError) {
      context.error(`${error.message}\n`)
      return 1
    }
    if (!(error instanceof ToolFailure)) throw error
    if (error.isOutput) context.out(`${error.message}\n`)
    else context.error(`${error.message}\nRun ${declaration.name}.sh --help to list the options.\n`)
    const unknown = error instanceof UnknownOption ? error.option : undefined
    if (unknown === 'zookeeper')
      context.error(
        withProgramName(
          `${zooKeeperRemoval(declaration)} ${INSTEAD_OF_ZOOKEEPER}`,
          context.program,
        ),
      )
    const dashed = subcommandsOf(declaration).find((one) => one === unknown)
    if (dashed) context.error(`Write ${dashed} without dashes, because it is a subcommand.\n`)
    // Word processors and blogs turn two hyphens into an en or em dash.
    const pasted = words.find((word) => /^[\u2013\u2014][a-z-]+$/.test(word))
    if (pasted) context.error(`Retype the dash of ${pasted} as two hyphens, in every option.\n`)
    const hint = replicationFactorHint(error.message)
    if (hint !== undefined) context.error(`${withProgramName(hint, context.program)}\n`)
    return 1
  }
}

/** Runs a tool with its client properties, and warns about everything that it ignores. */
export async function runTool(
  context: CommandContext,
  { declaration, run, propertiesOf }: Tool,
  options: ToolOptions,
): Promise<number> {
  warnOfUnusedOptions(declaration, options)
  const { operands } = options.typed
  const subcommand = subcommandsOf(declaration).find((name) => name === operands[0])
  if (propertiesOf === undefined && operands.some((word) => word !== subcommand && word !== '')) {
    // The arguments are not shown, because they may be the rest of an unquoted password.
    options.warn('Ignoring arguments that belong to no option. Quote a value that has spaces.')
  }
  const given = propertiesOf?.(options) ?? options.pairs(...PROPERTY_OPTIONS)
  // The file of add-controller is a server.properties.
  const isUsed = (key: string): boolean =>
    subcommand === 'add-controller' || (declaration.properties ?? ADMIN_PROPERTIES).includes(key)
  const configured = withCommandConfig(context, options.all('command-config').at(-1), given, isUsed)
  // Warnings wait until the tool connects, so that an invalid command line prints only its error.
  const network: CommandContext['network'] = async () => {
    options.printWarnings(context.error)
    if (![...given.keys()].every(isUsed)) {
      const { warnOfIgnoredKeys } = await import('../shared/ignored-properties.ts')
      warnOfIgnoredKeys(context, '--command-property', [...given.keys()], isUsed)
    }
    return configured.network()
  }
  const exitCode = await run({ ...configured, network }, options)
  options.printWarnings(context.error)
  return exitCode
}
