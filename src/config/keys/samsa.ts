// Samsa's own keys, which have no equivalent in Apache Kafka. Among them are the limits on how much
// memory a client or another node can make this process use. The `samsa.` prefix prevents
// collisions with Kafka's keys.
import { ALL_KINDS } from '../../../base/finding-kinds.ts'
import { KAFKA_RELEASE } from '../../../base/kafka-version.ts'
import { LIKE_RULES } from '../like.ts'
import { boolean, int, list, long, password, string } from './key.ts'

const MEBIBYTE = 1_048_576

export const samsaKeys = {
  'samsa.cluster.id': string(null, {
    doc: 'Cluster id to use when formatting a new data directory (default: a random id).',
  }),
  'samsa.release.version': string(null, {
    doc:
      'Apache Kafka release, such as `3.9`, whose feature levels a new data directory starts ' +
      `with (default: ${KAFKA_RELEASE}, which cannot be downgraded later).`,
  }),
  'samsa.like': string(null, {
    ...LIKE_RULES,
    doc:
      'Apache Kafka release, such as `3.9`, to whose API versions and features clients are ' +
      'limited, without changing stored feature levels (default: no limit).',
  }),
  'samsa.log.level': string('info', {
    inTests: 'none',
    oneOf: ['debug', 'info', 'warn', 'error'],
    doc:
      'Initial log level, where `debug` logs every request (an embedded broker uses its `log` ' +
      'option instead).',
  }),
  'samsa.log.format': string('text', {
    inTests: 'none',
    oneOf: ['text', 'json'],
    doc: 'Log format: `text` for people, or `json` for one JSON object per line.',
  }),
  'samsa.profile': string('development', {
    inTests: 'run',
    oneOf: ['development', 'kafka'],
    doc:
      'Set of defaults to use: `development` for a single developer machine, or `kafka` for ' +
      "Apache Kafka's defaults (`kafka` is chosen automatically if several controllers are " +
      'configured).',
  }),
  'samsa.shortcuts': boolean(true, {
    inTests: 'run',
    doc: "Whether to use the defaults that are faster or more lenient than Apache Kafka's.",
  }),
  'samsa.test.fetch.max.wait.ms': int(2_147_483_647, {
    min: 0,
    doc: "Limit on the wait of a consumer's Fetch, for a broker that tests control.",
  }),
  'samsa.findings.enable': boolean(false, {
    doc:
      'Whether to watch requests for probable bugs in applications, which the console, the test ' +
      'fixture and `samsa run` show as findings.',
  }),
  'samsa.findings.ignore': list('', {
    pattern: new RegExp(`^(${ALL_KINDS.join('|')})(:(client|group|topic)=((?!:\\w+=).)+)*$`),
    shape:
      `a kind (${ALL_KINDS.join(', ')}), optionally followed by :client=PATTERN, ` +
      ':group=PATTERN or :topic=PATTERN',
    doc:
      'Findings and warnings to leave out, such as `began-at-end:topic=audit-*`: each is a kind, ' +
      'optionally limited to a `client`, `group` or `topic`.',
  }),
  'samsa.kafka.layout': string(null, {
    notInFile: true,
    oneOf: ['3', '4'],
    doc:
      'Set by a folder of `samsa kafka-home`: listeners without a host are local, and with `3`, ' +
      'a broker joins the controller at `zookeeper.connect`.',
  }),
  'samsa.container': boolean(false, {
    notInFile: true,
    doc:
      'Whether to use container defaults: listen on all interfaces, store data in `/data`, ' +
      "and print the log lines that scripts and Testcontainers wait for with Apache Kafka's " +
      'image.',
  }),
  'samsa.container.host': string(null, {
    doc:
      "IP address from which the host's connections reach this container, so that the broker " +
      "can advertise `localhost` to clients on the host and the container's address to all " +
      'others (separate several addresses with commas).',
  }),
  'samsa.login.timeout.ms': int(30_000, {
    min: 1,
    doc: "Timeout for a client's TLS handshake, and separately for its SASL authentication.",
  }),
  'samsa.token': password({
    inTests: 'run',
    doc:
      'Password for the control port and the console (default: none, except in a container ' +
      'or a console that holds credentials, for which each start generates and prints one).',
  }),
  'samsa.jaas.file': string(null, {
    holds: 'path',
    inTests: 'run',
    doc:
      'JAAS file for listeners that have no `sasl.jaas.config` (can also be set with ' +
      '`-Djava.security.auth.login.config` in `KAFKA_OPTS`).',
  }),
  'samsa.scram.users': password({
    inTests: 'run',
    doc:
      'SCRAM users to create at the first start, as space-separated entries such as ' +
      '`SCRAM-SHA-256=[name=alice,password=secret]`.',
  }),
  'samsa.auto.create.wait': boolean(false, {
    doc:
      'Whether a Metadata request that auto-creates a topic waits until the topic has a ' +
      'leader, so that the client does not have to retry.',
  }),
  'samsa.group.ghost.eviction': string('auto', {
    oneOf: ['auto', 'on', 'off'],
    doc:
      'When a single broker removes a group member whose connections have all closed: `auto` (in ' +
      'the development profile, if it has exited or is replaced), `on` (after one second) or ' +
      '`off` (after its session timeout).',
  }),
  'samsa.record.validation': string('full', {
    oneOf: ['full', 'header'],
    doc:
      'How to validate produced batches: `full` checks every record, and `header` checks only ' +
      'the batch header and checksum.',
  }),
  'samsa.record.age': string('timestamp', {
    oneOf: ['timestamp', 'arrival'],
    doc:
      "How every expiry measures a record's age: from its `timestamp`, as in Apache Kafka, or " +
      'from its `arrival` at the broker, so that test data with old timestamps is not deleted ' +
      'immediately.',
  }),
  'samsa.decompressed.max.bytes': int(256 * MEBIBYTE, {
    min: 1024,
    doc: 'Maximum size to which a compressed batch can expand during validation.',
  }),
  'samsa.log.repair': boolean(false, {
    doc:
      'Whether startup after a crash scans every log and truncates it at the first corrupt ' +
      'batch, discarding all later records (if false, a partition with corruption in already ' +
      'flushed data stays offline until you repair it).',
  }),
  'samsa.memory.max.bytes': long(null, {
    min: MEBIBYTE,
    doc:
      'Total size of the data of all in-memory brokers in the process at which this one rejects ' +
      'new records (default: up to 90% of the memory of the machine or container).',
  }),
  'samsa.tail.cache.bytes': long(16 * MEBIBYTE, {
    min: 0,
    doc: 'Memory for caching the newest batches, for consumers that read at the end of a log.',
  }),
  'samsa.index.cache.bytes': long(32 * MEBIBYTE, {
    min: 0,
    doc:
      'Memory for caching the indexes of inactive segments (the least recently used are ' +
      'evicted and reloaded when needed).',
  }),
  'samsa.open.files.max': int(null, {
    min: 1,
    doc:
      'Maximum number of log files kept open at once, which leaves the remaining file ' +
      'descriptors for connections (default: half of `ulimit -n`, minus 64, and at most 8192).',
  }),
  'samsa.in.flight.bytes': long(256 * MEBIBYTE, {
    min: MEBIBYTE,
    doc:
      'Total size of in-flight requests across all connections above which the broker stops ' +
      'reading new requests.',
  }),
  'samsa.connection.in.flight.bytes': long(16 * MEBIBYTE, {
    min: 1024,
    doc:
      'Total size of in-flight requests on one connection above which the broker stops ' +
      'reading from it.',
  }),
  'samsa.connection.in.flight.requests': int(1000, {
    min: 1,
    doc:
      'Number of in-flight requests on one connection above which the broker stops reading ' +
      'from it.',
  }),
  'samsa.connection.unsent.bytes': long(8 * MEBIBYTE, {
    min: 1024,
    doc:
      'Total size of unsent responses to a slow client above which the broker delays that ' +
      "client's next request.",
  }),
} as const
