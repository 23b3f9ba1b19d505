// The messages that explain hazards to users.
import type {
  HazardEvent,
  HazardKind,
  HazardOptions,
  HazardOutcome,
  RecordPosition,
} from './hazard.ts'
import { isOldKafkaPython } from './libraries.ts'
import { isKafkaGo } from '../../net/client-software.ts'

/** An event without the messages that are derived from it. */
export type EventData = Omit<HazardEvent, 'message' | 'advice'>

type EventMessages = Pick<HazardEvent, 'message' | 'advice'>

const KAFKA_GO_MARKERS =
  'The Reader of kafka-go 0.4.51 passes each marker to the application as a record of six zero ' +
  'bytes. This is a bug in kafka-go, and in production it shows only on topics that have a ' +
  'transactional producer. Skip such records, or exempt a topic without one from this hazard. '

const KAFKA_PYTHON_MARKERS =
  'Upgrade kafka-python. Version 2.0.2 passes each marker to the application as a record of six ' +
  'zero bytes. In production, this bug shows only on topics that have a transactional producer. '

/** Some clients, such as aiokafka, rejoin and fetch even if the application no longer polls. */
const LOOP_MAY_HAVE_ENDED =
  'Catch the commit error and keep polling. The consumer did not commit again, so its loop may ' +
  'have ended while the client kept fetching in the background. '

const IDEMPOTENCE_ADVICE: Readonly<Record<string, string>> = {
  java: 'Set enable.idempotence=true and acks=all, and leave retries above 0.',
  librdkafka: 'Set enable.idempotence=true and acks=all.',
  kafkajs: 'Create the producer with idempotent: true.',
  'kafka-python': 'Set enable_idempotence=True, and upgrade kafka-python if it lacks that option.',
  aiokafka: 'Set enable_idempotence=True.',
  sarama:
    'Set Producer.Idempotent to true, Producer.RequiredAcks to WaitForAll and ' +
    'Net.MaxOpenRequests to 1.',
  'franz-go': 'Remove the DisableIdempotentWrite option, and require acks from all replicas.',
  'kafka-go': 'kafka-go has no idempotent producer, so make consumers skip duplicates by an ID.',
}

const UNKNOWN_LIBRARY_ADVICE =
  'Turn on idempotence if your client library has it. Otherwise, make consumers skip duplicates ' +
  'by an ID.'

/** Names the records that a hazard inserts. */
export function recordsName(kind: HazardKind): string {
  return kind === 'malformed' ? 'malformed records' : kind
}

export function describeEvent(event: EventData): EventMessages {
  const record = positionText(event)
  const reader = readerName(event.clientId, event.group)
  switch (event.kind) {
    case 'redeliver':
      return describeRedelivery(event)
    case 'lost-ack':
      return describeLostAck(event)
    case 'failed-send':
      return describeFailedSend(event)
    case 'malformed':
      return describeMalformed(event)
    case 'skew':
      return {
        message:
          `${reader} received no records from ${event.topic}-${event.partition} for a second, ` +
          `starting with ${record}.` +
          (event.other === undefined ? '' : ` It received ${positionText(event.other)} first.`),
        advice:
          'Kafka orders records only within a partition. Give related records the same key and ' +
          'topic, or accept them in any order.',
      }
    case 'gaps':
      return {
        message:
          event.outcome === 'shifted'
            ? `${reader} looked up an end offset that counts the transaction marker at ${record}.`
            : `${reader} read past ${record}, which is a transaction marker and not a record.`,
        advice:
          (isKafkaGo(event.clientId) ? KAFKA_GO_MARKERS : '') +
          (isOldKafkaPython(event.clientId) ? KAFKA_PYTHON_MARKERS : '') +
          'Not every offset holds a record, so the last offset of a partition may never be ' +
          "delivered. To detect the end of a partition, compare the consumer's position with " +
          'the end offset.',
      }
    case 'tombstones':
      return {
        message: `${reader} received a tombstone (a record with a null value) at ${record}.`,
        advice: 'Check for a null value before parsing it, and treat it as a deletion of the key.',
      }
    case 'duplicates':
      return {
        message: `${reader} received ${record}, which is a duplicate of a later record.`,
        advice: 'Make processing idempotent, using an ID in the record rather than its offset.',
      }
  }
}

function describeRedelivery(event: EventData): EventMessages {
  const { clientId, group, commitError, outcome } = event
  const record = positionText(event)
  const removal =
    `To simulate a long pause, a member (${clientName(clientId)}) was removed from group ` +
    `${group} after it received record ${record}.` +
    (commitError === undefined ? '' : ` The member's commit was rejected with ${commitError}.`)
  if (outcome === 'never-came-back') {
    return {
      message: `${removal} The consumer did not rejoin the group.`,
      advice:
        commitError === undefined
          ? 'Make the consumer keep polling after it loses its partitions. It must also ' +
            'handle receiving the record again.'
          : // The requests do not show whether the consumer began to close before the error.
            'If the commit error stopped the consumer, catch it and keep polling. If the consumer ' +
            "was already closing, expect the group's next consumer to receive the record again.",
    }
  }
  if (outcome === 'redelivered') {
    return {
      message: `${removal} The group then received ${record} again.`,
      advice:
        (event.stoppedCommitting === true ? LOOP_MAY_HAVE_ENDED : '') +
        'Make processing idempotent, and discard buffered records when their partition is ' +
        'revoked or lost.',
    }
  }
  if (event.keptPosition === true) {
    return {
      message: `${removal} The consumer rejoined and kept its position, so nothing was redelivered.`,
      advice:
        'Commit the position again after the consumer has rejoined. Otherwise the next consumer ' +
        'of the partition receives the record again.',
    }
  }
  return {
    message: `${removal} The client rejoined the group, but did not fetch the record again.`,
    advice:
      `${commitError === undefined ? 'Keep' : 'Catch the commit error and keep'} polling. Some ` +
      "clients rejoin in the background even after the application's loop has ended.",
  }
}

/** Explains why the record of a 'redeliver' or 'duplicates' event has not arrived twice. */
export function describeMissingRedelivery(event: EventData): string {
  if (event.kind === 'duplicates') {
    return `${readerName(event.clientId, event.group)} received the copy at ${positionText(event)}, but not the original after it.`
  }
  const cause =
    event.keptPosition === true
      ? 'rejoined but kept its position.'
      : `did not ${event.outcome === 'came-back' ? 'fetch it again' : 'rejoin'}. Wait until the group has no lag before the test ends.`
  return `Group ${event.group} received ${positionText(event)} only once, because the removed consumer ${cause}`
}

function describeFailedSend(event: EventData): EventMessages {
  const { topic, partition, records, key } = event.rejected!
  const keyed = key === null ? '' : ` (${records === 1 ? '' : 'first '}key ${key})`
  const endings: Partial<Record<HazardOutcome, string>> = {
    lost: 'The group committed that input, but the write was not repeated in full, and no dead letter was written for it.',
    resent: 'The write was repeated.',
    'dead-lettered': `A write to ${event.deadLetterTopic} followed, which Samsa counts as a dead letter.`,
    stopped: 'The consumer stopped without committing that input.',
  }
  return {
    message:
      `Samsa rejected ${records === 1 ? 'a record' : `${records} records`}${keyed} that ` +
      `${clientName(event.clientId)} sent to ${topic}-${partition}, while group ${event.group} ` +
      `had uncommitted input starting at ${positionText(event)}. ${endings[event.outcome] ?? whyUndecided(event)}`,
    advice:
      'Wait for the result of each send before its input is committed. If the send fails, retry ' +
      'it, write a dead letter, or stop without committing. After aborting a transaction, seek ' +
      'back to the committed offsets.',
  }
}

function whyUndecided({ mayHaveNoInput, isCommitted, hasConsumerLeft }: EventData): string {
  if (mayHaveNoInput === true)
    return 'The write may be unrelated to that input: it shares no key or value with it, and the client also writes without an input.'
  if (isCommitted === true)
    return 'The group committed that input, and Samsa cannot tell whether another write saved the data.'
  return hasConsumerLeft === true
    ? 'The consumer left without committing all of that input. Samsa cannot tell whether the application stopped itself or the test ended it.'
    : 'Samsa saw neither a certain retry nor the commit of that input.'
}

function describeMalformed(event: EventData): EventMessages {
  const { clientId, group, outcome } = event
  const endings: Partial<Record<HazardOutcome, string>> = {
    'got-past': 'and committed past it',
    'not-committed': 'and did not commit past it',
  }
  const undecided =
    group === undefined
      ? 'but is not a group member, so Samsa cannot tell whether it continued'
      : 'and committed it, but not the valid record after it'
  return {
    message:
      `${readerName(clientId, group)} received truncated JSON at ${positionText(event)}, ` +
      `${endings[outcome] ?? undecided}.`,
    advice: 'Catch the parsing error, write the record to a dead letter topic, and continue.',
  }
}

function describeLostAck(event: EventData): EventMessages {
  const { clientId, isIdempotent, other, outcome, library = '' } = event
  const idempotence = IDEMPOTENCE_ADVICE[library] ?? UNKNOWN_LIBRARY_ADVICE
  const loss =
    `The broker wrote the record at ${positionText(event)}, but the connection to ` +
    `${clientName(clientId)} closed before the write was acknowledged.`
  if (outcome === 'not-retried') {
    return {
      message: `${loss} The producer did not retry.`,
      advice:
        "Enable the producer's retries. Even if a send reports an error, the record may have " +
        `been written.${isIdempotent === true ? '' : ` ${idempotence}`}`,
    }
  }
  if (other === undefined) {
    return {
      message: `${loss} The producer retried, and the broker discarded the duplicate.`,
      advice:
        'Treat a closed connection as a temporary error, and wait for the result of the send ' +
        'while the producer retries.',
    }
  }
  const twice = `${loss} The record was written again as ${positionText(other)}`
  if (other.partition !== event.partition) {
    return {
      message: `${twice}, because it has no key and the producer chose another partition for the retry.`,
      advice:
        isIdempotent === true
          ? 'Give every record a key. Idempotence works only within a partition. If a retry goes ' +
            'to another one, the broker may also discard a later record as a duplicate.'
          : `Give every record a key. ${idempotence}`,
    }
  }
  if (isIdempotent === true) {
    return {
      message: `${twice}, because it was sent with a new sequence number.`,
      advice:
        'Let the producer retry instead of sending the record again. Idempotence does not ' +
        "deduplicate the application's own retries.",
    }
  }
  return {
    message: `${twice}, because the producer is not idempotent.`,
    advice: idempotence,
  }
}

/** Explains why a hazard has not fired if it has not skipped anything either. */
export function describeIdleHazard(kind: HazardKind, options: HazardOptions): string {
  const { group, topic, clientId, spare = [], spareTopics = [] } = options
  const hasSpared = [spare, options.spareReaders ?? [], options.spareGroups ?? []].flat().length > 0
  const role = kind === 'lost-ack' ? 'producer' : 'consumer'
  const subject =
    `No ${role}` +
    (group === undefined ? '' : ` of group ${group}`) +
    (clientId === undefined ? '' : ` with client ID ${clientId}`)
  const exempt = [hasSpared && 'clients', spareTopics.length > 0 && 'topics'].filter(Boolean)
  const spared = exempt.length === 0 ? '' : `, apart from spared ${exempt.join(' and ')}`
  const where = topic === undefined ? '' : ` ${kind === 'lost-ack' ? 'to' : 'from'} ${topic}`
  const missing = {
    redeliver: `received a record${where}`,
    'lost-ack': `wrote a record${where}`,
    skew: `received a record${where} in a partition that the hazard hides`,
    gaps: `read a record${where} that was written while the hazard was on`,
    tombstones: `read a record${where} that was written while the hazard was on`,
    duplicates: `read a record${where} that was written while the hazard was on`,
    malformed: `read a JSON record${where} that was written while the hazard was on`,
    'failed-send': `had uncommitted records during a write to ${topic ?? 'an output topic'}`,
  }
  const caveat =
    kind === 'failed-send'
      ? ' Samsa cannot try a send that begins after the commit of its input.'
      : ''
  return `${subject} ${missing[kind]}${spared}.${caveat}`
}

/** Names a consumer at the start of a sentence. */
export function readerName(clientId: string, group?: string): string {
  if (group !== undefined) return `Group ${group} (${clientName(clientId)})`
  return clientId === '' ? 'A client without an ID' : `Client ${clientId}`
}

function clientName(clientId: string): string {
  return clientId === '' ? 'a client without an ID' : `client ${clientId}`
}

function positionText({ topic, partition, offset }: RecordPosition): string {
  return `${topic}-${partition}@${offset}`
}
