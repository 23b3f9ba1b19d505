// The diagnoses that start from the test's own reads and waits. Each has healthy look-alikes, so a
// rule returns nothing unless the timeline tells them apart.
import { type Diagnosis, recordText, type ShownEvent, type Timeline } from './document.ts'
import { type EventFields, type TracedMember } from './events.ts'
import { covers, hasTakenEffect } from './record-path.ts'

const TEST_STEPS = new Set(['read', 'wait', 'timeout', 'write', 'admin', 'clock', 'reset'])
/** Words that the client IDs of unrelated services often share. */
const COMMON_WORDS = new Set(['service', 'svc'])

/** Whether an event of the test's own lane is a call of the fixture. */
export function isTestStep({ kind }: EventFields): boolean {
  return TEST_STEPS.has(kind)
}

/** Finds a result that was written after the test's last read, for an input from before it. */
export function earlyRead(timeline: Timeline): Diagnosis | undefined {
  const { events, records, lanes } = timeline
  const read = lastStep(timeline)
  if (read?.kind !== 'read') return undefined
  const outputs = writesTo(timeline, read.topic).filter(({ lane }) => lane !== 0)
  const seen = outputs.findIndex((write) => {
    const { partition, offset = -1, transaction = 'committed' } = records[write.record!]!
    const isUnread = offset > (read.lastOffsets?.[partition] ?? -1)
    return isUnread && transaction === 'committed' && write.at >= read.at
  })
  const late = outputs[seen]
  if (late === undefined) return undefined
  const readAt = events.indexOf(read)
  const lateAt = events.indexOf(late)
  const delivery = events.slice(0, lateAt).findLast(({ kind }) => kind === 'delivery')
  const input = delivery && records[delivery.record!]!
  if (input === undefined || input.topic === read.topic) return undefined
  const inputs = writesTo(timeline, input.topic)
  // A test may read first to check that nothing has happened yet, and only then send its input.
  if (inputs.length <= seen || events.indexOf(inputs.at(-1)!) > readAt) return undefined
  const isDone = (event: ShownEvent): boolean =>
    event.group === delivery!.group && covers(event, input) && hasTakenEffect(event)
  if (events.slice(0, readAt).some(isDone)) return undefined
  return {
    sentence:
      `The test read ${read.topic} before client ${lanes[late.lane]} wrote ` +
      `${recordText(timeline, late.record!)}, and did not read it again.`,
    advice: 'records() does not wait. Wait for the record, or until its writer has no lag.',
    event: lateAt,
  }
}

/** Finds a record that went to one service, while the test expected output from another. */
export function sharedGroup(timeline: Timeline): Diagnosis | undefined {
  const { events, records, lanes } = timeline
  const step = lastStep(timeline)
  const isEmptyRead = step?.kind === 'read' && Object.keys(step.lastOffsets ?? {}).length === 0
  if (step?.topic === undefined || !isEmptyRead) return undefined
  const writers = [...new Set(writesTo(timeline, step.topic).map(({ lane }) => lanes[lane]))]
  for (const [taker, other] of unrelatedPairs(step.members ?? [])) {
    if (writers.some((writer) => writer !== other.client)) continue
    const taken = takenRecord(timeline, taker, other)
    if (taken === undefined || feedsAnotherGroup(timeline, taker.group)) continue
    return {
      sentence:
        `Clients ${taker.client} and ${other.client} share group ${taker.group}, so ` +
        `${recordText(timeline, taken.record!)} went only to ${taker.client}.`,
      advice:
        'A group delivers each record to one of its members. If both clients need all records ' +
        `of ${records[taken.record!]!.topic}, give each its own group.id.`,
      event: events.indexOf(taken),
    }
  }
  return undefined
}

/** Returns the delivery of a record that `taker` has processed, and `other` never received. */
function takenRecord(timeline: Timeline, taker: TracedMember, other: TracedMember) {
  const { events, records, lanes } = timeline
  const of = ({ client }: TracedMember) => events.filter(({ lane }) => lanes[lane] === client)
  const shared = new Set(of(other).map(({ record }) => record))
  const own = of(taker)
  const taken = own.find(
    ({ kind, group, record }) =>
      kind === 'delivery' &&
      group === taker.group &&
      other.topics.includes(records[record!]!.topic) &&
      !shared.has(record),
  )
  if (taken === undefined) return undefined
  const isProcessed = (event: ShownEvent): boolean =>
    hasTakenEffect(event) && (event.kind === 'write' || covers(event, records[taken.record!]!))
  return own.slice(own.indexOf(taken)).some(isProcessed) ? taken : undefined
}

/** If a consumer outside the group received records, the missing output may be its job. */
function feedsAnotherGroup({ events }: Timeline, own: string): boolean {
  return events.some(({ kind, group }) => kind === 'delivery' && group !== own)
}

/** Instances of one service have client IDs with a common word, such as billing-1 and billing-2. */
function unrelatedPairs(members: readonly TracedMember[]): [TracedMember, TracedMember][] {
  const named = members.flatMap((member) => {
    const words = (member.client.replaceAll(/[\da-f-]{12,}/g, ' ').match(/[A-Z]?[a-z]{3,}/g) ?? [])
      .map((word) => word.toLowerCase())
      .filter((word) => !COMMON_WORDS.has(word))
    return words.length === 0 ? [] : [{ member, words }]
  })
  return named.flatMap((first) =>
    named
      .filter(({ member }) => member.group === first.member.group)
      .filter(({ words }) => !words.some((word) => first.words.includes(word)))
      .map(({ member }): [TracedMember, TracedMember] => [first.member, member]),
  )
}

export function lastStep({ events }: Timeline): ShownEvent | undefined {
  return events.findLast((event) => event.lane === 0 && isTestStep(event))
}

function writesTo({ events, records }: Timeline, topic: string | undefined): ShownEvent[] {
  return events.filter(
    ({ kind, error, record }) =>
      kind === 'write' && error === undefined && records[record!]!.topic === topic,
  )
}
