// Runs node 1 of a metadata quorum on an in-memory disk. The test plays all other nodes.
import assert from 'node:assert'
import { Deadlines } from '../../../base/deadlines.ts'
import { seededRandom } from '../../../base/random.ts'
import { randomUuid } from '../../../base/uuid.ts'
import * as quorum from '../../../src/broker/raft/quorum.ts'
import { KafkaRaftClient, type RaftOptions } from '../../../src/broker/raft/raft-client.ts'
import { scanMetadataLog } from '../../../src/broker/raft/scan.ts'
import { RaftServer } from '../../../src/broker/raft/server.ts'
import { dataBatch } from '../../../src/broker/raft/snapshot.ts'
import { voterOf } from '../../../src/broker/raft/voter-set.ts'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import { LIMITS, LogKit } from '../../storage/log/log-kit.ts'

export const DIRECTORY = '/logs/metadata'
export const BACKOFF_MS = 20
export const NOWHERE = { epoch: -1, endOffset: -1 }

export const diskOf = (id: number) => randomUuid(seededRandom(id))
export const endpointOf = (id: number) => ({ name: 'CONTROLLER', host: `node${id}`, port: 9093 })
export const voter = (id: number) => voterOf(id, diskOf(id), [endpointOf(id)])
export const recordAt = (baseOffset: number, epoch: number) =>
  dataBatch([Buffer.from('value')], { baseOffset, epoch, timestampMs: 0 })

export type ScriptedNode = ReturnType<typeof scriptedNode>

export function scriptedNode({
  voters = [1, 2, 3].map(voter),
  kraftVersion = 1,
  joins = false,
  kit = new LogKit(),
  options = {} as Partial<RaftOptions>,
} = {}) {
  const { clock, tail } = kit
  const fs = new FaultyFileSystem(kit.memory)
  const deadlines = new Deadlines(clock)
  /** The requests that have no response yet. */
  const calls = []
  /** The node's callbacks, as text. */
  const events: string[] = []
  /** The voter sets whose addresses the network has received. */
  const voterSets: number[][] = []
  const shared = { clusterId: 'c', listener: 'CONTROLLER', requestTimeoutMs: 1000 }
  const times = { electionTimeoutMs: 1000, electionBackoffMaxMs: 1000, fetchTimeoutMs: 2000 }
  const linkTo = (to: number) => ({
    call: ({ api, draft }, done) => calls.push({ to, api: api.name, draft, done }),
    close: () => events.push(`closed ${to}`),
  })
  const raft = new KafkaRaftClient({
    fs,
    clock,
    deadlines,
    tail,
    random: seededRandom(1),
    directory: DIRECTORY,
    scanned: {
      ...scanMetadataLog(fs, DIRECTORY),
      voters: [{ kraftVersion, voters: kraftVersion > 0 ? voters : undefined, offset: -1 }],
    },
    limits: LIMITS,
    snapshotBytes: Infinity,
    snapshotIntervalMs: 0,
    rules: {
      nodeId: 1,
      directoryId: diskOf(1),
      voters: voters.map((one) => one.voterId),
      ...times,
    },
    endpoints: [endpointOf(1)],
    network: {
      ...shared,
      directoryId: diskOf(1),
      linkTo: linkTo as never,
      seeds: [],
      isKnown: (id) => id < 9,
      recordAddress: (id, { host }) => events.push(`learned ${id} at ${host}`),
      follow: (voters) => voterSets.push(voters.map(({ voterId }) => voterId)),
      retryBackoffMs: BACKOFF_MS,
      joins,
      fetchMaxBytes: 1000,
      snapshotMaxBytes: 1000,
      note: (line) => events.push(line),
    },
    failed: (error) =>
      events.push('operation' in error ? `failed to ${error.operation}` : error.message),
    report: ({ what }) => events.push(what),
    committed: (offset) => events.push(`committed ${offset}`),
    leaderChanged: () => undefined,
    received: ({ length }) => events.push(`received ${length}`),
    truncated: (offset) => events.push(`truncated to ${offset}`),
    replaced: ({ length }) => events.push(`replaced with ${length}`),
    ...options,
  })
  raft.start()
  const server = new RaftServer({ ...shared, raft, clock, deadlines, endpointOf })
  const pending = (api: string) => calls.filter((call) => call.api === api)
  /** Completes the oldest request of an API with a response or a network error. */
  const respond = (api: string, response: object): void => {
    const [call] = pending(api)
    assert(call !== undefined, `no ${api} request is in flight`)
    calls.splice(calls.indexOf(call), 1)
    call.done(
      response instanceof Error
        ? response
        : { response: { errorCode: 0, nodeEndpoints: [], ...response } },
    )
    clock.settle()
  }
  return { kit, clock, fs, raft, server, events, voterSets, pending, respond }
}

/** Returns the body of a request or response about the metadata partition. */
export function about(fields: object) {
  const name = '__cluster_metadata'
  const partitions = [{ partition: 0, errorCode: 0, leaderId: -1, leaderEpoch: 0, ...fields }]
  return { topics: [{ name, topic: name, topicName: name, partitions }] }
}

/** Makes the node the leader of epoch 1, with nothing committed. */
export function elected(node = scriptedNode()): ScriptedNode {
  node.clock.advance(200)
  while (node.pending('Vote').length > 0) node.respond('Vote', about({ voteGranted: true }))
  while (node.pending('BeginQuorumEpoch').length > 0) node.respond('BeginQuorumEpoch', about({}))
  node.raft.flushNow()
  return node
}

/** Lets these replicas fetch the leader's whole log. */
export function replicated(node: ScriptedNode, ids = [2, 3]): ScriptedNode {
  const { raft, clock } = node
  clock.settle()
  for (const nodeId of ids) {
    const by = { nodeId, directoryId: diskOf(nodeId), offset: raft.logEndOffset() }
    raft.step((state, context) => quorum.handleFetchRequest(raft.rules, state, by, context))
  }
  return node
}

/** Makes the node follow node 2 in epoch 5, with a fetch in flight. */
export function following(node = scriptedNode()) {
  const currentLeader = { leaderId: 2, leaderEpoch: 5 }
  node.raft.observeLeader(currentLeader)
  const empty = {
    currentLeader,
    divergingEpoch: NOWHERE,
    snapshotId: NOWHERE,
    records: null,
    highWatermark: -1,
  }
  const fetched = (fields = {}, top = {}): void =>
    node.respond('Fetch', { responses: about({ ...empty, ...fields }).topics, ...top })
  return { ...node, currentLeader, fetched }
}
