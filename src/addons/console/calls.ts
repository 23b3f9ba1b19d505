// Maps each API call to its handler. The request and response types are in contract.ts.
import {
  accessNote,
  addAcls,
  deleteAcl,
  deleteUser,
  listAcls,
  listUsers,
  setPassword,
} from './access.ts'
import { addressOf, type ClusterSession } from './cluster-session.ts'
import type { ResponseOf, Calls, ClusterInfo, LineOf } from './contract.ts'
import { describeClients } from './clients.ts'
import { describeSchema, describeSchemaFile, listSubjects } from './encoding.ts'
import { keepDecoders } from './export.ts'
import { describeFlow, describeRecordWay } from './flow.ts'
import {
  describeGroup,
  getGroupStats,
  groupEntries,
  groupsOfTopic,
  missingCoordinators,
} from './groups.ts'
import { parseImport, timestampRetention } from './import.ts'
import { liveMetadata } from './leaders.ts'
import { describeNodes, quorumOf } from './nodes.ts'
import { describeOverview } from './overview.ts'
import { findKeyHash, copyRecords } from './copy.ts'
import { produceRecords, writeRecords } from './produce.ts'
import { generateSample } from './sample.ts'
import * as records from './records.ts'
import { registerSchema } from './register-schema.ts'
import { deleteIdleGroup, planReset, previewReset, reset } from './reset.ts'
import { searchAll } from './search-all.ts'
import { search } from './search.ts'
import { segmentsOf } from './segments.ts'
import { previewSendBack, sendBack } from './send-back.ts'
import { previewSetting } from './setting-losses.ts'
import { changeSetting, keysOfTopics, settingsOf } from './settings.ts'
import { describeSubject, describeVersion, findReferrers, summarizeSubjects } from './subjects.ts'
import { timelineCalls } from './timeline.ts'
import {
  addPartitions,
  createTopic,
  deleteTopic,
  describeTopic,
  emptyTopic,
  getTopicStats,
  listTopics,
} from './topics.ts'
import { abortOpenTransaction, openTransactions } from './transactions.ts'

/**
 * A handler's result: either one response or a stream of lines. The handler's signal is aborted
 * when the caller disconnects.
 */
type Response<Name extends keyof Calls> = Calls[Name] extends { line: unknown }
  ? AsyncIterable<LineOf<Name>>
  : Promise<ResponseOf<Name> | void>

export type CallTable = {
  readonly [Name in keyof Calls]: (
    session: ClusterSession,
    request: Calls[Name]['request'],
    signal: AbortSignal,
  ) => Response<Name>
}

export const calls: CallTable = {
  clusters: (session) => Promise.resolve(session.options.clusters ?? []),
  cluster: describeCluster,
  overview: describeOverview,
  topics: listTopics,
  topicFigures: getTopicStats,
  topic: describeTopic,
  createTopic,
  deleteTopic,
  emptyTopic,
  findKeyHash,
  copyRecords,
  records: records.recordsPage,
  record: records.readFullRecord,
  hasRecords: records.hasRecords,
  outcomes: records.transactionOutcomes,
  live: records.streamLiveRecords,
  search,
  searchAll,
  flow: describeFlow,
  recordWay: describeRecordWay,
  produce: produceRecords,
  write: writeRecords,
  parseImport,
  timestampRetention,
  sample: generateSample,
  previewSendBack,
  sendBack,
  missingCoordinators,
  groups: groupEntries,
  groupFigures: getGroupStats,
  group: describeGroup,
  groupsOfTopic,
  previewReset,
  planReset,
  reset,
  deleteGroup: deleteIdleGroup,
  segments: segmentsOf,
  clients: describeClients,
  transactions: openTransactions,
  abortTransaction: abortOpenTransaction,
  nodes: describeNodes,
  settings: settingsOf,
  previewSetting,
  changeSetting,
  topicKeys: keysOfTopics,
  addPartitions,
  acls: listAcls,
  createAcls: addAcls,
  deleteAcl,
  users: listUsers,
  setPassword,
  deleteUser,
  subjects: listSubjects,
  subjectSummaries: summarizeSubjects,
  subject: describeSubject,
  subjectVersion: describeVersion,
  registerSchema,
  referrers: findReferrers,
  schema: describeSchema,
  schemaFile: describeSchemaFile,
  keepDecoders,
  ...timelineCalls,
}

async function describeCluster(session: ClusterSession): Promise<ClusterInfo> {
  const client = await session.client()
  const [{ clusterId, brokers, controllerId, silent }, quorum, reports] = await Promise.all([
    liveMetadata(client, []),
    quorumOf(client),
    session.reports({ about: 'refused' }),
  ])
  const { bootstrap, version, firstRecord, isReadOnly, registry, shownRegistryUrl } =
    session.options
  const live = brokers.find(({ nodeId }) => !silent.includes(nodeId))
  return {
    clusterId: clusterId ?? '',
    address: addressOf(bootstrap),
    version,
    firstRecord,
    consoleCommand: session.options.consoleCommand,
    accessNote: live && (await accessNote(session, live.nodeId)),
    isReadOnly,
    brokers: brokers.map(({ nodeId: id, host, port }) => ({ id, address: `${host}:${port}` })),
    controllerId,
    silent,
    isQuorumLost: quorum === 'lost',
    registry: registry === undefined ? null : withoutCredentials(shownRegistryUrl ?? registry.url),
    refused: reports?.reduce((sum, { count }) => sum + count, 0) ?? null,
  }
}

function withoutCredentials(urls: string): string {
  const entries = urls.split(/,\s*(?=https?:)/)
  return entries.map((url) => url.replace(/^(\s*https?:\/\/)?.*@/is, '$1')).join(', ')
}
