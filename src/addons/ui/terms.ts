// Kafka's words, each with one explanation that every page shows.

export const TERMS = {
  'answered in':
    'From the request to its answer. A Fetch waits for records, a Produce for replicas, a JoinGroup for the other members.',
  topic: 'A named stream of records. It is split into partitions.',
  partition: 'One log of a topic. Records keep their order within a partition, not across them.',
  record: 'A key, a value, headers and a time. It never changes once it is written.',
  message: 'Another word for record. On the wire also a request, or its answer.',
  timestamp: 'When a record was made, in milliseconds. Its producer says so, or the broker.',
  batch: 'Records that travel and lie on disk together, because one by one is slow.',
  offset:
    'The number of a record in its partition. Once the record is replicated, its number is never used again.',
  segment: 'One file of a log. Retention deletes whole segments, the oldest first.',
  'active segment':
    'The segment that new records go to. It is never compacted. Retention can delete it too, and begins a new one.',
  'log start': 'The oldest offset that can still be read. Retention and DeleteRecords move it.',
  'last stable offset':
    'Readers of committed records stop here: the first transaction that is still open begins at it.',
  'high watermark':
    'Every replica in sync has the records before it. Consumers see nothing beyond it.',
  'log end': 'The offset that the next record will get.',
  leader: 'The broker that takes the writes of a partition. The others copy from it.',
  replica: 'A copy of a partition on one broker.',
  'in sync':
    'Replicas that keep up with the leader. Each has all replicated records, so it can take over.',
  ISR: 'The in-sync replicas of a partition: the leader, and the followers that keep up with it.',
  'leader epoch': 'Counts the leaders of a partition. A higher one makes earlier leaders void.',
  'consumer group':
    'Consumers that share the partitions of their topics. Each partition is read by one of them.',
  member: 'One consumer in a group.',
  'committed offset': 'Where the group goes on after a restart: the next offset that it will read.',
  'share group start':
    'Everything before it is done. Records behind it are given to members one by one, and may be done too.',
  'group epoch':
    'Counts the changes of members and topics. The partitions are shared out anew for each of them.',
  lag: 'Records that the group has not committed yet: log end minus committed offset.',
  coordinator: 'The broker that keeps the members and the offsets of a group.',
  tombstone: 'A record without a value. Compaction deletes the key, and later the tombstone too.',
  'cleanup policy':
    'delete: old segments go after a time or above a size. compact: the newest record of each key stays.',
  transaction: 'Records of which readers of committed records get all, or none.',
  broker: 'A server that keeps logs and answers clients. Several of them make a cluster.',
  cluster: 'Brokers that share topics. Clients need the address of one of them to find all.',
  event: 'Something that happened, written down as a record.',
  key: 'Part of a record. Records with the same key go to the same partition and keep their order, until partitions are added.',
  'commit log':
    'A list of records that only grows at its end. Databases have one inside; Kafka is one.',
  producer: 'A program that writes records.',
  consumer: 'A program that reads records. It removes nothing: others can read the same.',
  'publish and subscribe':
    'Writers do not know who reads, readers do not know who writes; the topic stands between them.',
  follower: 'A replica that copies from the leader. It takes over when the leader is gone.',
  'replication factor':
    'How many brokers have a copy of each partition. Three survive the loss of two.',
  acks: 'Whose word is enough for a producer: nobody (0), the leader (1), or all replicas in sync (all).',
  'min.insync.replicas':
    'So many replicas must be in sync, or writes with acks=all are refused rather than lost.',
  controller:
    'The node that decides who leads which partition, and writes it into the metadata log.',
  quorum: 'The nodes that elect the controller. A majority of them must agree to anything.',
  term: 'Counts the elections of controllers. A node gives one vote in each. Kafka also calls it an epoch.',
  KRaft: 'How Kafka keeps its own metadata: a log, replicated by the rules of Raft.',
  ZooKeeper: 'Kept the metadata of Kafka before version 4. Nothing needs it any more.',
  'consumer protocol':
    'The coordinator of a group shares the partitions out, and members read on what they keep. In the ' +
    'classic protocol a member does it, and by default all of them stop for it.',
  rebalance: 'A consumer group shares its partitions out anew, because a member came or went.',
  heartbeat: 'What a member of a group, or a broker, sends to say that it is alive.',
  'session timeout': 'After so long without a heartbeat a member, or a broker, counts as dead.',
  fencing: 'Shutting out who is outdated: an old leader, a silent broker, a second producer.',
  fsync:
    'Brings to disk what the operating system holds in memory. Kafka does not wait for it: the other copies do its work.',
  'bootstrap server':
    'The first broker that a client asks. It names all others, so one that is up is enough.',
  'at least once':
    'Commit after the work: a crash in between makes the work happen twice, and loses nothing.',
  'at most once': 'Commit before the work: a crash in between loses it, and repeats nothing.',
  'exactly once':
    'Results and offsets are written in one transaction, so each record counts once, whatever crashes. It ends at the border of Kafka.',
  'idempotent producer': 'Numbers its records, so that one that is sent twice is stored once.',
  retention: 'How long, or up to which size, a topic keeps its records.',
  compaction: 'Removes records whose key has a newer one. What stays is the present state.',
  stream: 'Records as events, one after the other, without an end.',
  table: 'The newest value of each key. A stream of changes builds it, wherever it is read.',
  'state store': 'Where a stream application keeps its tables.',
  changelog: 'A topic with each change of a table. Whoever reads it has the same table.',
  serde: 'Turns keys and values into bytes and back. Kafka itself knows only bytes.',
  'Kafka Streams': 'A library that turns topics into other topics: it filters, joins, counts.',
  'Kafka Connect': 'Runs connectors, which carry records between Kafka and other systems.',
  source: 'A connector that brings data from another system into a topic.',
  sink: 'A connector that brings the records of a topic into another system.',
  serializer: 'Turns a key or a value into bytes for a producer. A deserializer turns them back.',
  schema:
    'Says which fields a value has, and of which types. Brokers do not check it: writers and readers do.',
  throughput:
    'Records or bytes in a second. Batches and partitions raise it; it says nothing of how long one record takes.',
  'isolation level':
    'Whether a consumer waits for the end of transactions and skips aborted ones (read_committed), or reads everything.',
  'auto.offset.reset':
    'Where a consumer begins when its group has no usable committed offset: at the end (latest, the default) or with the oldest record (earliest).',
  'auto commit':
    'The client commits what it has handed to the program, every five seconds by default. It does not know what is done.',
  poll: 'A program asks its consumer for the next records. It gets up to max.poll.records of them.',
  'max.poll.interval.ms':
    'The time that a program may take between two polls. After it the consumer leaves its group.',
  'hot key':
    'A key with far more records than the others. One partition and one consumer get them all.',
  'fault tolerance':
    'What a system can lose and still serve. Copies buy it, and cost time and room.',
  'horizontal scaling': 'More machines instead of a bigger one. Partitions make it possible.',
} as const

export type TermName = keyof typeof TERMS

/** Headings that are explained where they stand only: no lesson of the lab shows them. */
export const HEADINGS: readonly string[] = [
  'answered in',
  'share group start',
  'group epoch',
] satisfies readonly TermName[]
