// The descriptions in docs/reference/compatibility.md. They are kept apart from the scenarios and
// the client programs, because any edit to those files changes the fingerprints in apache.json and
// requires a new run against Apache Kafka. Without an entry here, the page shows the text from
// those files.

const CODECS = ['gzip', 'snappy', 'lz4', 'zstd']

type ScenarioText = readonly [title: string, description: string]

/** Keyed by scenario name. */
export const SCENARIO_TEXT: Readonly<Record<string, ScenarioText>> = {
  'produce none': [
    'Produce uncompressed',
    'The log contains the records exactly as they were sent.',
  ],
  'consume none': [
    'Consume uncompressed',
    'The client reads uncompressed batches, and returns all records unchanged and in order.',
  ],
  ...Object.fromEntries(
    CODECS.flatMap((codec): [string, ScenarioText][] => [
      [
        `produce ${codec}`,
        [
          `Produce ${codec}`,
          `The batches in the log are compressed with ${codec} and contain the records that were sent.`,
        ],
      ],
      [
        `consume ${codec}`,
        [
          `Consume ${codec}`,
          `The client reads a mix of ${codec} and uncompressed batches, and returns all records unchanged and in order.`,
        ],
      ],
    ]),
  ),
  'shapes of records': [
    'Nulls, headers and timestamps',
    'Null and empty keys and values are preserved, as are timestamps and duplicate, null or empty headers.',
  ],
  'timestamps of its own': [
    'Default timestamps',
    'If the application sets no timestamp, the client uses the time at which it sends the record.',
  ],
  'records of 1 MB': [
    'Produce 1 MB records',
    'The client sends incompressible values of 1,000,000 bytes.',
  ],
  'too large': [
    'Oversized record',
    "A record that exceeds the topic's `max.message.bytes` fails with `MESSAGE_TOO_LARGE`, and the next record succeeds.",
  ],
  'explicit partitions': [
    'Explicit partitions',
    'Each record is written to the partition that the application specifies.',
  ],
  'partition of a key': [
    'Partitioning by key',
    'The client maps 200 keys to the same partitions as the Java client does (murmur2).',
  ],
  'idempotent producer': [
    'Idempotent producer',
    'The application sends 500 records in ten calls. Each record is stored once, and the sequence numbers have no gaps.',
  ],
  'consume 1 MB': [
    'Consume 1 MB records',
    'The client reads four records of 1,000,000 bytes each.',
  ],
  'consume partitions': [
    'Manual assignment',
    'The client reads selected partitions of a topic, with a separate start offset for each partition.',
  ],
  'wait at the end': [
    'Wait for new records',
    'A consumer that is waiting at the end of the log receives a new record as soon as it is written.',
  ],
  'seek by time': [
    'Seek by timestamp',
    'The client finds the first offset at or after a timestamp, and finds no offset for a timestamp after the last record.',
  ],
  'earliest and latest': [
    'Earliest and latest offsets',
    'The client looks up the start and end offsets of partitions, including after records have been deleted.',
  ],
  'group of two libraries': [
    'Group with two libraries',
    'A consumer commits half of the records, with offset metadata, and leaves the group. A consumer from another library resumes at those offsets. The two then share the partitions, and when one leaves, the other takes over all partitions.',
  ],
  'committed offsets': [
    'Committed offsets',
    'The client fetches committed offsets with their metadata, and gets -1 for a partition without a committed offset.',
  ],
  'groups seen by an administrator': [
    'Group administration',
    'The client lists, describes and deletes a group. Deleting a group that still has members fails.',
  ],
  'life of a topic': [
    'Topic administration',
    'The client creates, lists, describes and deletes a topic. Creating or deleting it a second time fails with the expected error code.',
  ],
  'settings of a topic': [
    'Topic configuration',
    'The client creates a topic with custom settings, reads them, and changes one setting without affecting the others. An invalid value is rejected.',
  ],
  'more partitions': [
    'Add partitions',
    'The client adds partitions to a topic, and they accept records immediately.',
  ],
  'delete records': [
    'Delete records',
    'The client deletes the records before an offset, and consumers can no longer read them.',
  ],
}

/** Keyed by application name. */
export const APPLICATION_TEXT: Readonly<Record<string, string>> = {
  'word-count':
    'The Kafka Streams application produces exact counts through its repartition topic. After a restart without local state, it restores the state from its changelog and continues.',
  'apache-tools-4.3.1':
    'The tools for topics, configs, consumer groups, offsets, record deletion, log directories, API versions, the metadata quorum, features and the cluster work. So do the console, performance and verifiable producers and consumers.',
  'apache-tools-3.9.2':
    'The tools for topics, configs, consumer groups, offsets, log directories, the metadata quorum and features work. So do the console producer and consumer.',
  rsyslog:
    'The syslog daemon forwards 500 lines to a topic with compression, and is restarted partway through.',
}

/** Keyed by the reason that a client program or scenario reports for a missing or failed result. */
export const NOTE_TEXT: Readonly<Record<string, string>> = {
  'kcat administrates nothing': 'kcat has no admin operations, which this scenario needs.',
  'kafka-python 2.0.2 has no idempotent producer': 'This version has no idempotent producer.',
  'Writer has no such setting, and every batch is encoded with producer id -1':
    '`Writer` has no setting for idempotence, and sends every batch with producer ID -1.',
  'kcat -G reads as a member of a group, but commits what it printed and nothing else':
    '`kcat -G` can consume in a group, but it commits only the records that it has printed, so the scenario cannot choose the offsets to commit.',
  "aiokafka's administrator cannot delete groups": 'The admin client cannot delete groups.',
  'its AdminClient only creates and deletes topics and adds partitions':
    '`AdminClient` can only create topics, delete topics and add partitions.',
  'no number: it was not refused':
    'The client reports no error when `retention.ms` is set to a value that is not a number.',
  'kafka-python 2.0.2 cannot delete records': 'This version cannot delete records.',
  'Client has no DeleteRecords, and no such message is in its protocol packages':
    'The library does not implement the DeleteRecords request.',
}
