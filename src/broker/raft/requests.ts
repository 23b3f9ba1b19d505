// Sends Vote, BeginQuorumEpoch and EndQuorumEpoch requests, and feeds the responses into the quorum
// state. From kraft.version 1 on, requests include the voter's directory ID, so that a node with a
// replaced disk cannot vote in its place.
import { BeginQuorumEpoch } from '../../../protocol/api/53-begin-quorum-epoch.ts'
import { EndQuorumEpoch } from '../../../protocol/api/54-end-quorum-epoch.ts'
import { Vote } from '../../../protocol/api/52-vote.ts'
import { errors } from '../../../protocol/errors.ts'
import { Unencodable } from '../../../protocol/wire/writer.ts'
import { type Uuid, ZERO_UUID } from '../../../base/uuid.ts'
import type { VoterEndpoint } from './control-records.ts'
import type { RaftDriver } from './driver.ts'
import * as rules from './quorum.ts'

export const METADATA_TOPIC = '__cluster_metadata'

interface Question {
  readonly clusterId: string
  readonly directoryId: Uuid
  /** The endpoints of this node's controller. */
  readonly endpoints: readonly VoterEndpoint[]
  readonly voter: number
  readonly request: rules.QuorumRequest
  /** Records a node's address as reported in a response. */
  readonly learn: (
    nodeId: number,
    address: { readonly host: string; readonly port: number },
  ) => void
}

/**
 * Sends the request. `done` receives false if there was no usable response and the request should
 * be retried after a backoff.
 */
export function askVoter(
  driver: RaftDriver,
  question: Question,
  done: (isAnswered: boolean) => void,
): void {
  const { request } = question
  if (request.kind === 'vote') askVote(driver, { ...question, request }, done)
  else tellEpoch(driver, { ...question, request }, done)
}

type Asking<Kind> = Question & { readonly request: Extract<rules.QuorumRequest, { kind: Kind }> }

function askVote(
  driver: RaftDriver,
  { clusterId, directoryId, voter, request, learn }: Asking<'vote'>,
  done: (isAnswered: boolean) => void,
): void {
  const { epoch, isPreVote, logEnd } = request
  const partition = {
    partitionIndex: 0,
    replicaEpoch: epoch,
    replicaId: driver.rules.nodeId,
    replicaDirectoryId: directoryId,
    voterDirectoryId: directoryOf(driver, voter),
    lastOffsetEpoch: logEnd.epoch,
    lastOffset: logEnd.offset,
    preVote: isPreVote,
  }
  const draft = () => {
    const topics = [{ topicName: METADATA_TOPIC, partitions: [partition] }]
    return { clusterId, voterId: voter, topics }
  }
  // If the resulting state cannot be persisted, the vote is requested again.
  const count = (grants: (quorum: rules.Quorum) => boolean): void => {
    const isCounted = driver.step((quorum, moment) => {
      const vote = { from: voter, epoch, isPreVote, isGranted: grants(quorum) }
      return rules.voteAnswered(driver.rules, quorum, vote, moment)
    })
    done(isCounted)
  }
  driver.linkTo(voter, 'votes').call({ api: Vote, draft, expectsOlder: isPreVote }, (result) => {
    // Apache Kafka 3.9 does not support pre-votes, so count this one as granted and let the real
    // vote decide. A new voter counts it as rejected, because only the pre-vote proves that it is
    // not missing records.
    if (isPreVote && result instanceof Unencodable) return count((quorum) => !quorum.isNew)
    const answer = 'reply' in result ? result.reply.topics[0]?.partitions[0] : undefined
    if (answer === undefined || !('reply' in result)) return done(false)
    // This node's log may have an outdated address for the leader.
    for (const { nodeId, host, port } of result.reply.nodeEndpoints) learn(nodeId, { host, port })
    driver.heard(answer)
    count(() => answer.errorCode === errors.NONE && answer.voteGranted)
  })
}

function tellEpoch(
  driver: RaftDriver,
  { clusterId, endpoints, voter, request }: Asking<'begin' | 'end'>,
  done: (isAnswered: boolean) => void,
): void {
  const { epoch: leaderEpoch } = request
  const about = { partitionIndex: 0, leaderId: driver.rules.nodeId, leaderEpoch }
  const leaderEndpoints = endpoints.map(({ name, host, port }) => ({ name, host, port }))
  const successors = request.kind === 'end' ? request.successors : []
  const taken = (
    answer: { readonly leaderEpoch: number; readonly leaderId: number } | undefined,
  ): void => {
    if (answer === undefined) return done(false)
    driver.heard(answer)
    // If the resulting state cannot be persisted, the request is resent after a backoff.
    const isNoted = driver.step((quorum, moment) =>
      rules.informed(driver.rules, quorum, { nodeId: voter, epoch: leaderEpoch }, moment),
    )
    done(isNoted)
  }
  const link = driver.linkTo(voter, 'votes')
  if (request.kind === 'begin') {
    const partitions = [{ ...about, voterDirectoryId: directoryOf(driver, voter) }]
    const topics = [{ topicName: METADATA_TOPIC, partitions }]
    const draft = () => ({ clusterId, voterId: voter, topics, leaderEndpoints })
    link.call({ api: BeginQuorumEpoch, draft }, (result) =>
      taken('reply' in result ? result.reply.topics[0]?.partitions[0] : undefined),
    )
    return
  }
  const preferredCandidates = successors.map((candidateId) => ({
    candidateId,
    candidateDirectoryId: directoryOf(driver, candidateId),
  }))
  const partitions = [{ ...about, preferredSuccessors: successors, preferredCandidates }]
  const topics = [{ topicName: METADATA_TOPIC, partitions }]
  const draft = () => ({ clusterId, topics, leaderEndpoints })
  link.call({ api: EndQuorumEpoch, draft }, (result) =>
    taken('reply' in result ? result.reply.topics[0]?.partitions[0] : undefined),
  )
}

function directoryOf({ rules: { directories } }: RaftDriver, voter: number): Uuid {
  return directories?.get(voter) ?? ZERO_UUID
}
