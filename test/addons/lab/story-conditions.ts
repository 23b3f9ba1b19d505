// The condition under which each explanation in the lab's narration is true. The conditions ask the
// brokers and the network, and use the lab's tables only for clients and for nodes that are down.
import { errors } from '../../../protocol/errors.ts'
import { NODES } from '../../../src/addons/lab/lab.ts'
import { RESOURCE_BROKER, RESOURCE_TOPIC } from '../../../src/broker/controller/image.ts'

/** A sentence that matches this must have a condition. */
export const GIVES_REASON =
  /because|, so |, which |(rejected|failed|lost|Duplicate|order): |retrying/

/** The function receives the StoryChecker and the groups of the pattern. */
type Condition = [RegExp, (run, ...values) => unknown]

const ELECTIONS: Condition[] = [
  [/^Node (\d) is down, /, (run, id) => (run.node(id)?.state ?? 'failed') === 'failed'],
  [/^Node (\d) is restarting, /, (run, id) => run.node(id).state === 'starting'],
  [/^Node (\d) is shutting down, /, (run, id) => run.node(id).state === 'stopping'],
  [
    /^Node (\d) missed its heartbeats, /,
    (run, id) =>
      wasFenced(run, id) && brokerOf(run, id).epoch === run.imageBefore.brokers.get(id).epoch,
  ],
  [/^Node (\d) gave up leadership, /, (run, id) => isActive(run, id) && run.filledDisks.has(id)],
  [
    /^Node (\d) is the preferred leader .* of (\S+) \(/,
    (run, id, name) => {
      const { replicas, isr, leader } = before(run, name)
      return replicas[0] === id && isr.includes(id) && run.partition(name).isr.includes(leader)
    },
  ],
  [
    /^(?:Node|An in-sync).* elected node (\d) as the leader of (\S+)/,
    (run, id, name) => before(run, name).isr.includes(id),
  ],
  [
    /^The ISR is empty and node (\d) .* of (\S+) \(/,
    (run, id, name) =>
      before(run, name).eligibleLeaderReplicas.includes(id) &&
      before(run, name).isr.every((one) => !run.partition(name).isr.includes(one)),
  ],
  [
    /node (\d) was the last known leader.* of (\S+) \(/,
    (run, id, name) => {
      const { isr, eligibleLeaderReplicas, lastKnownElr } = before(run, name)
      const isRestarting = (one) =>
        run.node(one)?.state !== 'running' && brokerOf(run, one).epoch > run.imageBefore.offset
      return (
        isr.length === 0 && eligibleLeaderReplicas.every(isRestarting) && lastKnownElr[0] === id
      )
    },
  ],
  [
    / and unclean.leader.election.* of (\S+) \(/,
    (run, name) =>
      configOf(run, name, 'unclean.leader.election.enable') === 'true' &&
      run.partition(name).leaderRecoveryState === 1,
  ],
  [
    /, so (\S+) has no leader/,
    (run, name) => {
      const { leader, isr, eligibleLeaderReplicas } = before(run, name)
      return [...isr, ...eligibleLeaderReplicas].every(
        (id) => id === leader || !isActive(run, id) || !run.replica(id, name)?.hasRole,
      )
    },
  ],
]

const REPLICATION: Condition[] = [
  [/^Node (\d) had no unflushed batch, so/, (run, id) => !run.unflushedBefore.includes(id)],
  [/ISR of (\S+), so writes no longer wait/, (run, name) => !isUnderMinIsr(run, name)],
  [/ISR of (\S+)\. .* the high watermark stops/, isUnderMinIsr],
  [/^(.+) counts as replicated because/, (run, what) => isReplicated(run, what, 1)],
  [/^(.+) is replicated to all (\d)/, isReplicated],
  [
    /^Compaction on node (\d) removed (.+) because a newer/,
    (run, id, what) =>
      removed(run, id, what).some(({ name, offset, key }) =>
        run.records(id, name).some((one) => one.offset > offset && one.key === key),
      ),
  ],
  [
    /^Compaction on node (\d) removed (.+) because its transaction/,
    (run, id, what) =>
      removed(run, id, what).some(
        ({ name, offset, producer }) =>
          run
            .records(id, name)
            .find((one) => one.offset > offset && one.producer === producer && one.marker)
            ?.marker === 'abort',
      ),
  ],
  [
    /^Node (\d) truncated (.+) from its log because/,
    (run, id, what) =>
      removed(run, id, what).some((record) => !has(run, run.partition(record.name).leader, record)),
  ],
  [
    /^Node (\d) truncated (.+) from its log .* the last copy/,
    (run, id, what) =>
      removed(run, id, what).some((record) => NODES.every((one) => !has(run, one, record))),
  ],
  [
    /^Node (\d) lost .* not been flushed/,
    ({ event: { act } }, id) => /power|tear/.test(act?.do) && act.node === id,
  ],
  [
    /^(.+) was acknowledged but is lost/,
    (run, what) =>
      acknowledged(run, what).some((write) => NODES.every((id) => !has(run, id, write))),
  ],
  [
    /^(.+) is lost: .* node (\d), /,
    (run, what, id) =>
      acknowledged(run, what).some(
        (write) => run.replica(id, write.name)?.leads && !has(run, id, write),
      ),
  ],
]

const PRODUCERS: Condition[] = [
  [
    /^The producer knows no leader for (.+) and is/,
    (run, what) =>
      writesOf(run, what).some(({ topic }) => {
        const { length } = run.lab.cluster.metadata.topicsByName.get(topic).partitions
        return run.messages
          .filter(({ api, isRequest }) => api === 'Metadata' && !isRequest)
          .flatMap(({ id }) => run.lab.decode(id)?.body.topics ?? [])
          .some(
            ({ name, partitions }) =>
              name === topic && partitions.filter(({ leaderId }) => leaderId >= 0).length < length,
          )
      }),
  ],
  [
    /^The producer (?:got no response for|gave up on) (.+) (?:and is|without)/,
    (run, what) => writesOf(run, what).some((write) => produceErrors(run, write).length === 0),
  ],
  [/^The producer got ([A-Z_]+) for (.+) and is/, gotError],
  [
    /^(?:Writing )?(.+) (?:was rejected|failed): .*\b([A-Z]+_[A-Z_]+)/,
    (run, what, code) => gotError(run, code, what),
  ],
  [
    /failed: its transaction has already failed/,
    (run) => run.story.slice(0, -1).some((text) => /^(Writing|Transaction) .* failed/.test(text)),
  ],
  [
    /^The producer sent (.+) with acks=0, so/,
    (run, what) => writesOf(run, what).some(({ offset, acks }) => acks === '0' && offset < 0),
  ],
  [
    /^Transaction (\S+) is (committed|aborted)/,
    (run, name, outcome) => {
      // An empty transaction ends without a request.
      const { id } = run.client(name)
      const last = run.messages.findLast(
        ({ to, api, error }) =>
          to === id && /Produce$|EndTxn|InitProducerId/.test(api) && error === null,
      )
      if (last.api !== 'EndTxn' || last.at < run.event.at) return last.api !== 'Produce'
      return run.lastBody(name, 'EndTxn', true).committed === (outcome === 'committed')
    },
  ],
  [/^The message .* its connection broke/, (run) => run.event.act?.do === 'lose'],
]

const CONSUMERS: Condition[] = [
  [
    /^Duplicate: group (\S+) has now processed (.+) (\d+) times/,
    (run, group, what, times) =>
      run.processed.filter(
        (one) =>
          one.group === group &&
          (what === `“${one.value}”` || (one.value === 'tombstone' && what.startsWith('the '))),
      ).length >= times,
  ],
  [
    /^Out of order: group (\S+) /,
    (run, group) =>
      run
        .changes('work')
        .some(({ after }) =>
          run.work.some(
            ({ key, after: other }) =>
              key.startsWith(`${group}/`) &&
              other.times > 0 &&
              other.key === after.key &&
              other.timestamp > after.timestamp,
          ),
        ),
  ],
  [
    /^(\S+) did not poll within max.poll.interval.ms \((\d+) ms/,
    (run, name, ms) =>
      run.client(name).state === 'thrown out' &&
      run.event.at -
        run.work.findLast(({ before: old, after }) => after.heldBy === name && old?.heldBy !== name)
          .at >=
        ms,
  ],
  [
    /^(\S+), \S+ ListOffsets found no record /,
    (run, name) => run.lastBody(name, 'ListOffsets', false).topics[0].partitions[0].offset === -1,
  ],
  [
    /rejected the offset commit of (\S+), which/,
    (run, name) => hasCode(run.lastBody(name, 'OffsetCommit', false), 'UNKNOWN_MEMBER_ID'),
  ],
  [
    /^(\S+) restored its table .* resumes reading (\S+) at offset (\d+)/,
    (run, name, partition, offset) => Math.max(0, fetchedOffset(run, name, partition)) === offset,
  ],
  [
    /^(\S+) starts reading (\S+) at offset (\d+), the group's/,
    (run, name, partition, offset) => fetchedOffset(run, name, partition) === offset,
  ],
  [
    /^(\S+) started reading (\S+) .* had no committed offset/,
    (run, name, partition) => fetchedOffset(run, name, partition) < 0,
  ],
  [
    /^(\S+) resets its position in (\S+) because/,
    (run, name, partition) => {
      const offset = fetchedOffset(run, name, partition)
      return (
        offset >= 0 &&
        offset < run.lab.view.logs.get(`${run.partition(partition).leader}/${partition}`).start
      )
    },
  ],
  [
    /^(\S+) committed (a|\d+) records? that it never processed/,
    (run, name, count) => {
      const skipped = [...run.lab.view.work].filter(([place, { heldBy, times }]) => {
        const [group, partition, offset] = place.split('/')
        return (
          heldBy === name &&
          times === 0 &&
          Number(offset) < run.lab.view.offsets.get(`${group}/${partition}`)
        )
      })
      return skipped.length === (count === 'a' ? 1 : count)
    },
  ],
]

const QUORUM: Condition[] = [
  [
    /^Node (\d) cannot reach a controller, so/,
    (run, id) => run.quorum(id).role.name === 'prospective',
  ],
  [
    /^Node (\d) got .* because no other node responded/,
    (run, id) => votesOf(run, id).granted.length + votesOf(run, id).rejected.length === 1,
  ],
  [
    /^Node (\d) got .* already follow a controller/,
    (run, id) =>
      votesOf(run, id).rejected.length > 0 &&
      votesOf(run, id).rejected.every((one) => run.quorum(one)?.leaderId >= 0),
  ],
  [
    /^Node (\d) got .* The vote was split/,
    (run, id) => {
      const { epoch } = run.quorumsBefore.get(id)
      const same = NODES.map((one) => run.quorumsBefore.get(one)).filter(
        (one) => one?.epoch === epoch,
      )
      return (
        same.every(({ leaderId }) => leaderId < 0) &&
        same.some(({ votedId }) => votedId >= 0 && votedId !== id)
      )
    },
  ],
  [
    /^Node (\d) lost contact with the majority/,
    (run, id) => run.node(id).clock.monotonic() >= run.quorumsBefore.get(id).role.until,
  ],
]

export const CONDITIONS = [...ELECTIONS, ...REPLICATION, ...PRODUCERS, ...CONSUMERS, ...QUORUM]

const before = (run, name) => run.partition(name, run.imageBefore)
const brokerOf = (run, id) => run.lab.cluster.metadata.brokers.get(id)
const isActive = (run, id) => !brokerOf(run, id).fenced && !brokerOf(run, id).inControlledShutdown
const votesOf = (run, id) => run.quorumsBefore.get(id).role.votes
const shown = ({ key, value }) => (value === null ? `the tombstone for “${key}”` : `“${value}”`)
const hasCode = (body, code) =>
  new RegExp(`"errorCode":${errors[code]}\\b`).test(JSON.stringify(body))

function isUnderMinIsr(run, name) {
  const { isr, replicas } = run.partition(name)
  return isr.length < Math.min(Number(configOf(run, name, 'min.insync.replicas')), replicas.length)
}

function configOf(run, partition, key) {
  const [image, topic] = [run.lab.cluster.metadata, partition.replace(/-\d+$/, '')]
  return image.config(RESOURCE_TOPIC, topic).get(key) ?? image.config(RESOURCE_BROKER, '').get(key)
}

function isReplicated(run, what, count) {
  return run.changes('logs').some(({ key }) => {
    const [id, name] = key.split('/')
    const replica = run.replica(Number(id), name)
    if (!replica?.leads || name.startsWith('__')) return false
    const last = run
      .records(Number(id), name)
      .find(({ offset }) => offset === replica.highWatermark - 1)
    const { isr } = run.partition(name)
    // A follower may have lost power since its last fetch.
    return (
      last &&
      shown(last) === what &&
      isr.length === count &&
      isr.every((one) => !run.replica(one, name) || has(run, one, { ...last, name }))
    )
  })
}

/** Returns the records with this text that the event has removed from a node. */
function removed(run, id, what) {
  return run.changes('records').flatMap(({ key, before: record }) => {
    const [node, name, offset] = key.split('/')
    return Number(node) === id && record && shown(record) === what
      ? [{ ...record, name, offset: Number(offset) }]
      : []
  })
}

function has(run, id, { name, offset, timestamp, value }) {
  const record =
    run.replica(id, name)?.log.state === 'open'
      ? run.records(id, name).find((one) => one.offset === offset)
      : run.lab.view.records.get(`${id}/${name}/${offset}`)
  return record?.timestamp === timestamp && record.value === value
}

function acknowledged(run, what) {
  return [...run.lab.view.writes.values()]
    .filter((write) => write.state === 'acknowledged' && shown(write) === what)
    .map((write) => ({ ...write, name: `${write.topic}-${write.partition}` }))
}

function writesOf(run, what) {
  return run.changes('writes').flatMap(({ after }) => (shown(after) === what ? [after] : []))
}

/** Returns the error responses of this event, from brokers to which the record was sent. */
function produceErrors(run, { value }) {
  const all = run.messages.filter(({ api }) => api === 'Produce')
  // A message lists only its first records.
  const carries = ({ records }) => value === null || records.length > 2 || records.includes(value)
  return all.filter(
    ({ event, error, from, to }) =>
      event === run.event.number &&
      error !== null &&
      run.event.act?.do !== 'lose' &&
      all.some((one) => one.from === to && one.to === from && carries(one)),
  )
}

function gotError(run, code, what) {
  const isIn = ({ id }) => hasCode(run.lab.decode(id)?.body, code)
  if (writesOf(run, what).some((write) => produceErrors(run, write).some(isIn))) return true
  return run.messages.some((one) => one.api === 'Metadata' && !one.isRequest && isIn(one))
}

/** Returns the committed offset that the coordinator last reported to a consumer, or -1. */
function fetchedOffset(run, consumer, name) {
  const { topicId, index } = run.partition(name)
  const { topics } = run.lastBody(consumer, 'OffsetFetch', false).groups[0]
  const topic = topics.find((one) => one.topicId === topicId || `${one.name}-${index}` === name)
  return topic?.partitions.find((one) => one.partitionIndex === index)?.committedOffset ?? -1
}

/** One commit can fence a broker and unfence it again, which only the metadata log shows. */
function wasFenced(run, id) {
  const isFencing = ([key, { value }]) =>
    Number(key.split('/')[2]) >= run.imageBefore.offset && value === `broker ${id} fenced`
  return brokerOf(run, id).fenced || [...run.lab.view.records].some(isFencing)
}
