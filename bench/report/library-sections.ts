// The text of the detailed results that describes the comparisons with other libraries. It must not
// state results, because it is reused for every results file.
import { WARM_UP_SECONDS } from '../libraries/turns.ts'
import type { Area } from '../libraries/workload.ts'

export const LIBRARIES_INTRODUCTION = `These workloads compare samsa/streams, Samsa's client and its schema serializers with other libraries.
To repeat them, run \`npm run bench -- --libraries\`, and add \`--workload NAME\` to select one.

- The libraries take turns, in an order that changes each round. Each one has its own process, which is suspended while
  another is measured. They all use the same Samsa broker, which shares the machine's cores with them.
- Every run checks its output. Results are medians with their ranges, and overlapping ranges are a tie.
- CPU time covers all threads of the library's process, but not the broker. Peak memory is the highest resident memory
  of that process during the run. Java and Node use their default heap limits, so this number shows how much memory
  they take on this machine, and not the least that they could run in.
- A new process warms up for at least ${WARM_UP_SECONDS.java} seconds with Java and ${WARM_UP_SECONDS.node} seconds with Node, or ${WARM_UP_SECONDS.schemas} second for the schema formats.
  Related workloads, such as the four count workloads with in-memory stores, reuse the same processes. A workload that
  reuses a process warms up with one run, and its peak memory can include memory from an earlier workload.`

export const LIBRARY_SECTIONS: Readonly<Record<Area, { title: string; text: string }>> = {
  streams: {
    title: 'Stream processing',
    text: `Each run starts a new application, with [samsa/streams](../../docs/add-ons/streams.md) or with Kafka Streams. It processes the same
existing input on one thread. Topics have 4 partitions, and input values are strings of 50 bytes. The filter keeps half
of the records, and the map converts them to upper case. The join is an inner join of two streams with a time difference
of 2 seconds, in which each record has one match.

- The clock starts at the first record that is processed after all tasks are running, so joining the group and opening
  the stores do not count. It stops when the broker has the committed offsets of the whole input. By then, the output
  and the changelogs are written.
- Each application commits immediately after its last record, so no run waits for a commit interval. Until then, each
  library commits on its default schedule. For Kafka Streams, that is every 30 seconds, or every 100 ms with
  exactly-once processing. For Samsa, it is every 100 ms, or every second with the record cache.
- Kafka Streams uses RocksDB on disk, and its in-memory stores otherwise. "Caches on" means its default record cache of
  10 MB, and the same \`stateStoreCacheMaxBytes\` in Samsa, where the cache is off by default. With "caches off", both
  libraries emit every intermediate count.
- Kafka Streams otherwise has its default configuration, except for a \`fetch.max.wait.ms\` of 10. This keeps a partition
  that was read to its end from delaying the others.
- The input has 10,000 keys, unless the row names another number. The state is small enough for the operating system's
  page cache, so the runs on disk do not show the cost of state that exceeds memory.`,
  },
  client: {
    title: 'Producer and consumer',
    text: `Samsa's internal client, which its commands and samsa/streams use, writes or reads records of 100 bytes in a topic
with 4 partitions. The records have no keys and are not compressed. The clock starts after the client has connected, and
for the kafkajs consumer, after it has joined its group.

- The producers use \`acks=1\` and keep at most 20,000 records unacknowledged. Samsa and librdkafka build batches of up to
  512 KB. kafkajs does not batch records itself, so it gets 5,000 records per call.
- The consumers check the offset and size of each record, and commit nothing. The limits of librdkafka's fetch queue are
  raised, because it would otherwise pause for up to a second when the queue is full.
- librdkafka is called from C. It needs no warm-up, so each of its runs is a new process.`,
  },
  schemas: {
    title: 'Schemas',
    text: `Each run repeats one operation on 1,000 different values. One schema is an order with eight fields. The nested schema
is an order with a customer, an address, one to five items and up to four tags.

- Samsa is measured through [\`schemaSerde\`](../../docs/add-ons/schema-registry.md#use-schemas-in-samsastreams), so it also writes or reads
  the schema ID of each record. The other libraries handle only the payload.
- protobufjs encodes and decodes its own message objects, without verifying them or converting them to plain objects.
  Samsa checks the values that it encodes, and decodes to plain objects.
- Samsa validates against a JSON Schema when it serializes a value. The time for ajv therefore also includes
  \`JSON.stringify\` and the conversion to bytes. These rows do not compare validation alone, in which ajv is further
  ahead for nested values.
- Each process uses two schemas. Samsa's decoders are optimized for up to 64 distinct field names per process. An
  application whose schemas have many more field names decodes more slowly than shown here.`,
  },
}
