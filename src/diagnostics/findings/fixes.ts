// The suggested fix for each kind of finding, worded with the setting names of each client library.
import type { Partitioner } from '../../client/partitioner.ts'
import type { FindingKind, WarningKind } from '../../telemetry/finding.ts'
import type { Library } from '../../net/client-software.ts'

type Advice = Readonly<Partial<Record<Library, string>> & { unknown: string }>

export function fixFor(kind: FindingKind | WarningKind, library: Library): string {
  const [advice, more] = FIXES[kind]
  return [advice[library] ?? advice.unknown, more].filter(Boolean).join(' ')
}

/** The parts of Samsa that write test data, and whose partitioner the user can choose. */
export type DataSource = 'seed' | 'fixture' | 'command'

/** Returns the fix for test data that is not partitioned like the records of another producer. */
export function partitionerFixFor(source: DataSource, name: Partitioner): string {
  const advice = {
    seed: `Set partitioner: ${name} for this topic in seed.yaml.`,
    fixture:
      `Add partitioner: '${name}' to the records that the test passes to the fixture's ` +
      `produce(). In Python, pass partitioner="${name}". In Java, call partitioner("${name}").`,
    command: `Use 'samsa produce --partitioner ${name}'.`,
  }
  return `${advice[source]} This has no effect on records that name their partition.`
}

const COMMIT_NEXT: Advice = {
  java:
    'Commit the offset after the last processed record: new ' +
    'OffsetAndMetadata(record.offset() + 1).',
  kafkajs: 'Pass String(Number(message.offset) + 1) to commitOffsets().',
  'franz-go': 'Commit the last processed record with CommitRecords.',
  sarama: 'Mark the last processed message with MarkMessage.',
  unknown: 'Commit the offset of the last processed record plus 1.',
}
const PYTHON_EARLIEST = "Pass auto_offset_reset='earliest' to the consumer."
const PYTHON_POLL = 'Raise max_poll_interval_ms, or lower max_poll_records.'
const PYTHON_SEEK = 'Check whether the application calls seek() to go back after an error.'

/** For each kind, the advice by library and a sentence that applies to all libraries. */
const FIXES: Readonly<Record<FindingKind | WarningKind, readonly [Advice, string?]>> = {
  'two-partitioners': [
    {
      java: 'Remove partitioner.class from this producer, so that it uses murmur2.',
      librdkafka: 'Set partitioner=murmur2_random in this producer.',
      kafkajs: 'Pass createPartitioner: Partitioners.DefaultPartitioner to kafka.producer().',
      'franz-go': 'Remove kgo.RecordPartitioner from this producer, so that it uses murmur2.',
      sarama: 'Set Producer.Partitioner = sarama.NewMurmur2Partitioner in this producer.',
      'kafka-python': 'Remove the partitioner argument of this producer, so that it uses murmur2.',
      aiokafka: 'Remove the partitioner argument of this producer, so that it uses murmur2.',
      unknown: 'Configure this producer to partition keys with murmur2, like the Java client.',
    },
    'All producers of a topic must use the same partitioner.',
  ],
  'began-at-end': [
    {
      java: 'Set auto.offset.reset=earliest in the consumer.',
      librdkafka: 'Set auto.offset.reset=earliest in the consumer.',
      kafkajs: 'Pass fromBeginning: true to consumer.subscribe().',
      'franz-go': 'Use kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()).',
      sarama: 'Set Consumer.Offsets.Initial = sarama.OffsetOldest.',
      'kafka-python': PYTHON_EARLIEST,
      aiokafka: PYTHON_EARLIEST,
      unknown:
        'Configure the consumer to start at the earliest offset (auto.offset.reset in most clients).',
    },
    'If the group has committed since, also use a new group.id. ' +
      'Alternatively, wait until the consumer has started fetching before you produce records.',
  ],
  'mistyped-topic': [{ unknown: 'Use the same topic name in the producer and the consumer.' }],
  'stuck-on-record': [
    {
      java:
        'Check whether the application or its error handler calls seek() to return to this ' +
        'record. Also catch any RecordDeserializationException that poll() throws.',
      librdkafka: 'Check whether the application seeks to an earlier offset after an error.',
      kafkajs:
        'Catch the error in eachMessage or eachBatch, because kafkajs retries the record if ' +
        'the handler throws.',
      'franz-go': 'Check whether the application calls SetOffsets to seek back after an error.',
      'kafka-python': PYTHON_SEEK,
      aiokafka: PYTHON_SEEK,
      unknown:
        'Check whether the application reads this record again each time it fails to process it.',
    },
    'If the retries never end, skip the record or send it to a dead-letter topic, and commit.',
  ],
  'too-slow': [
    {
      java: 'Raise max.poll.interval.ms, or lower max.poll.records.',
      librdkafka: 'Raise max.poll.interval.ms, or do less work between two polls.',
      kafkajs:
        'Call heartbeat() during long work in eachMessage or eachBatch, or raise sessionTimeout.',
      'franz-go': 'Raise kgo.SessionTimeout, and check what paused the process.',
      sarama: 'Raise Consumer.Group.Session.Timeout, and check what paused the process.',
      'kafka-python': PYTHON_POLL,
      aiokafka: 'Raise max_poll_interval_ms, and do not block the event loop.',
      unknown:
        "Process fewer records at a time, or raise the consumer's maximum poll interval and " +
        'session timeout.',
    },
  ],
  'commit-beyond-fetched': [
    COMMIT_NEXT,
    "Also check that the application did not commit another partition's offset.",
  ],
  'commit-one-behind': [COMMIT_NEXT, 'A committed offset names the next record to read.'],
  'commit-never-advances': [COMMIT_NEXT, 'Also check for a record whose processing never ends.'],
  'removed-version': [
    { unknown: 'Upgrade the client, or use samsa run --like 3.9 if your cluster runs Kafka 3.' },
  ],
  'key-in-several-partitions': [
    {
      unknown:
        'If their order matters, use a partitioner that hashes the key, and do not set ' +
        "the records' partition.",
    },
  ],
  'commit-moved-back': [
    {
      java:
        'Commit an offset only when all earlier records of its partition are done. In Spring, ' +
        'set asyncAcks in the container properties.',
      unknown: 'Commit an offset only when all earlier records of its partition are done.',
    },
    'Also do not retry an old commit, or mix manual commits with automatic ones.',
  ],
}
