// Serves the console's queries for information about this node that the Kafka protocol does not
// provide. The module is loaded on the first query.
import type { Node } from '../handlers/dispatch/node.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import type { LogLimits } from '../../../storage/segment/log-context.ts'
import type { Segment } from '../../../storage/segment/segment.ts'
import type { ReplicationManager } from '../partition/replication-manager.ts'
import type { Telemetry } from '../../telemetry/telemetry.ts'
import { NOT_WATCHED_IN_CLUSTER, whyConfigForbidsWatching } from '../../config/request-watching.ts'
import type { NotWatched } from '../../telemetry/flow.ts'
import { isLasting, isOver, isRepeatedSetup } from '../../telemetry/permanent-errors.ts'
import { type Diagnosis, isCausedBy, RECENT_PROBLEM_MS } from '../../telemetry/problem.ts'
import { isInternalClient } from '../../telemetry/own-clients.ts'
import type {
  ClientsReport,
  PartitionSegments,
  QueryAbout,
  ListedRejection,
  Rejection,
  Reports,
  SegmentsReport,
} from '../../telemetry/report.ts'
import { brokerFaults } from './broker-faults.ts'
import { nodeMetrics } from './node-metrics.ts'
import { listProblems } from '../../telemetry/problem-list.ts'

export interface ReportSources {
  readonly node: Node
  readonly fs: FileSystem
  readonly telemetry: Telemetry
  /** Undefined for a standalone node. */
  readonly replicas: ReplicationManager | undefined
}

export async function reportOf<About extends keyof Reports>(
  of: ReportSources,
  query: QueryAbout<About>,
): Promise<Reports[About]> {
  return REPORTS[query.about](of, query)
}

type ReportBuilders = {
  readonly [About in keyof Reports]: (
    of: ReportSources,
    query: QueryAbout<About>,
  ) => Reports[About] | Promise<Reports[About]>
}

const REPORTS: ReportBuilders = {
  refused: rejectedReport,
  flow: ({ node }) => observerOfAll(node)?.flow?.(node) ?? notWatched(node),
  recordWay: ({ node }, place) => observerOfAll(node)?.recordWay?.(node, place) ?? notWatched(node),
  problems: problemsOf,
  // `samsa start` replaces this report once a user has started the timeline.
  timeline: ({ node }) =>
    observerOfAll(node) ? { state: 'off', events: [], omitted: 0, skipped: 0 } : notWatched(node),
  clients: clientsOf,
  metrics: async (of) => ({ nodeId: of.node.id, families: await nodeMetrics(of) }),
  programs: ({ node }) => ({ nodes: [{ id: node.id, program: 'Samsa' }] }),
  segments: segmentsOf,
}

/** Returns the node's observer, unless other brokers handle a part of the requests. */
function observerOfAll({ observer, metadata }: Node): Node['observer'] {
  return metadata.image().brokers.size > 1 ? undefined : observer
}

function notWatched({ config }: Node): NotWatched {
  return { unavailable: whyConfigForbidsWatching(config) ?? NOT_WATCHED_IN_CLUSTER }
}

async function diagnosisOf(node: Node): Promise<Diagnosis | undefined> {
  return observerOfAll(node)?.problems?.(node)
}

/** An error is routine once its cause has ended, as for a topic that is looked up and created. */
function errorsOf({ node, telemetry }: ReportSources, diagnosis?: Diagnosis): ListedRejection[] {
  const { topicsByName, brokers } = node.metadata.image()
  const problems =
    diagnosis?.problems ??
    listProblems({
      telemetry,
      findings: [],
      subscriptions: [],
      topics: topicsByName,
      faults: brokerFaults(node),
      ignore: node.config.get('samsa.findings.ignore'),
      isCluster: brokers.size > 1,
    })
  const warnings = problems.filter(({ severity }) => severity === 'warning')
  return telemetry.rejections.list().map((rejection) => {
    const { topic = '', partition = 0 } = rejection.subject
    const exists = topicsByName.get(topic)?.partitions[partition] !== undefined
    const isListed = warnings.some((one) => isCausedBy(one, rejection))
    const isUsual =
      (!isListed && (rejection.isUsual || isOver(rejection, telemetry.now()))) ||
      isRepeatedSetup(rejection) ||
      (rejection.error === 'UNKNOWN_TOPIC_OR_PARTITION' && exists) ||
      telemetry.now() - rejection.lastAt >= RECENT_PROBLEM_MS ||
      (diagnosis?.recovery.fromError(rejection) ?? telemetry.isResolved(rejection))
    return { ...rejection, isUsual, isWarning: isListed && !isUsual }
  })
}

async function rejectedReport(of: ReportSources): Promise<Reports['refused']> {
  const now = of.telemetry.now()
  const isRoutine = (rejection: Rejection): boolean =>
    (rejection.isUsual && !isLasting(rejection, now)) ||
    isRepeatedSetup(rejection) ||
    now - rejection.lastAt >= RECENT_PROBLEM_MS
  if (of.telemetry.rejections.list().every(isRoutine)) return { count: 0 }
  const errors = errorsOf(of, await diagnosisOf(of.node))
  return { count: errors.filter(({ isWarning }) => isWarning).length }
}

async function clientsOf(of: ReportSources): Promise<ClientsReport> {
  const { node, telemetry } = of
  const diagnosis = await diagnosisOf(node)
  const clients = [...telemetry.connections].filter(({ clientId }) => !isInternalClient(clientId))
  return {
    nodeId: node.id,
    startedAt: telemetry.startedAt,
    at: node.clock.monotonic(),
    connections: clients.map((one) => telemetry.connectionReport(one)),
    refusals: errorsOf(of, diagnosis),
    findings: (node.observer?.findings() ?? []).map((one) =>
      diagnosis?.recovery.fromFinding(one) ? { ...one, isResolved: true } : one,
    ),
    pushed: telemetry.clientMetrics.list().map(({ metrics, ...pushed }) => {
      return { ...pushed, metrics: Buffer.from(metrics).toString('base64') }
    }),
  }
}

async function problemsOf({ node, telemetry }: ReportSources): Promise<Reports['problems']> {
  if (observerOfAll(node) === undefined) {
    const isIgnored = node.config.get('samsa.findings.ignore').includes('broker-fault')
    const faults = isIgnored ? [] : brokerFaults(node).problems
    return { ...notWatched(node), ...(faults.length > 0 && { faults }) }
  }
  const {
    problems = (await node.observer?.recordedProblems?.(node, brokerFaults(node))) ?? [],
    resolved = [],
    groups = [],
    omittedGroups = 0,
    forgotten = {},
  } = (await diagnosisOf(node)) ?? {}
  return { since: telemetry.startedAt, problems, resolved, groups, omittedGroups, forgotten }
}

function segmentsOf(
  { node, fs }: ReportSources,
  { topic }: QueryAbout<'segments'>,
): SegmentsReport {
  const partitions: Record<number, PartitionSegments> = {}
  for (const partition of node.partitions.ofTopic(topic)) {
    if (partition.state === 'deleted') continue
    const list = partition.log.segments()
    const segments = Array.from({ length: list.length }, (_, at) => list.at(at)!)
    partitions[partition.index] = {
      isLeader: partition.leads,
      segments: segments.map((segment) => ({
        baseOffset: segment.baseOffset,
        bytes: segment.size,
        changedAt: changedAt(fs, segment, partition.log.limits),
      })),
    }
  }
  return { nodeId: node.id, partitions }
}

function changedAt(fs: FileSystem, segment: Segment, limits: LogLimits): number {
  if (limits.agesByArrival === true && segment.lastArrivalMs !== -1) return segment.lastArrivalMs
  return fs.stat(segment.path)?.mtimeMs ?? 0
}
