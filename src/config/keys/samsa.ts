// Samsa's own keys, which have no equivalent in Apache Kafka. The `samsa.` prefix keeps them from
// colliding with Kafka's keys. They include the limits on how much memory a client or another node
// can make this process use.
import { boolean, int, long, password, string } from './key.ts'

const MEBIBYTE = 1_048_576

export const samsaKeys = {
  'samsa.cluster.id': string(null, {
    doc: 'Cluster id for a data directory that has none yet; a random one is made where nothing is set.',
  }),
  'samsa.release.version': string(null, {
    doc: 'Release of Apache Kafka whose feature levels a new data directory begins with, such as `3.9`; by default 4.4, which can never be lowered.',
  }),
  'samsa.log.level': string('info', {
    oneOf: ['debug', 'info', 'warn', 'error'],
    doc: 'Log level at the start (an embedded broker uses its `log` option instead); `debug` has a line for each request.',
  }),
  'samsa.log.format': string('text', {
    oneOf: ['text', 'json'],
    doc: 'Whether the log is written for people or as one JSON object a line.',
  }),
  'samsa.profile': string('development', {
    oneOf: ['development', 'kafka'],
    doc: "Defaults for one developer's machine, or exactly those of Apache Kafka; `kafka` is the default where other nodes are configured.",
  }),
  'samsa.container': boolean(false, {
    doc: "Whether defaults suit a container: listening on every address, data in `/data`, and a log with the lines by which scripts and Testcontainers know that Apache Kafka's image is ready.",
  }),
  'samsa.container.host': string(null, {
    doc: 'Address from which the host connects to the published ports of this container: clients there are told `localhost` where others are told the address of the container.',
  }),
  'samsa.login.timeout.ms': int(30_000, {
    min: 1,
    doc: 'Time that a client has for a TLS handshake, and again for a login by SASL.',
  }),
  'samsa.token': password({
    doc: 'Password of the control port and the console; by default they have none, except in a container, where each start makes one and prints it.',
  }),
  'samsa.jaas.file': string(null, {
    doc: 'File with login modules, for listeners without `sasl.jaas.config`; `-Djava.security.auth.login.config` in KAFKA_OPTS names it too.',
  }),
  'samsa.scram.users': password({
    doc: 'Users that a first start makes, `SCRAM-SHA-256=[name=alice,password=secret]`, one behind the other.',
  }),
  'samsa.auto.create.wait': boolean(false, {
    doc: 'Whether the reply that makes a topic waits until it has a leader; otherwise the client asks again.',
  }),
  'samsa.group.ghost.eviction': string('auto', {
    oneOf: ['auto', 'on', 'off'],
    doc: 'Whether a group member whose connections are gone is removed before its session ends; auto means in the development profile on a cluster of one broker.',
  }),
  'samsa.record.validation': string('full', {
    oneOf: ['full', 'header'],
    doc: 'Whether every record of a produced batch is checked, or the header and checksum of the batch only.',
  }),
  'samsa.record.age': string('timestamp', {
    oneOf: ['timestamp', 'arrival'],
    doc: 'Whether a record ages from its timestamp, as in Apache Kafka, or from its arrival, so that retention does not delete old data of a test at once.',
  }),
  'samsa.decompressed.max.bytes': int(256 * MEBIBYTE, {
    min: 1024,
    doc: 'Most bytes a compressed batch may unfold to while it is checked.',
  }),
  'samsa.log.repair': boolean(false, {
    doc: 'Whether a start after a crash reads every log whole and cuts it where it is damaged, with all that is behind; otherwise a partition with damage in what was synced stays offline until someone decides.',
  }),
  'samsa.tail.cache.bytes': long(16 * MEBIBYTE, {
    min: 0,
    doc: 'Memory in which the newest batches are kept for consumers at the end of a log.',
  }),
  'samsa.index.cache.bytes': long(32 * MEBIBYTE, {
    min: 0,
    doc: 'Memory for indexes of segments that are not appended to; beyond it those not used lately are read again.',
  }),
  'samsa.open.files.max': int(null, {
    min: 1,
    doc: 'Most log files held open, others are closed until they are needed; by default half of what the process may have open (ulimit -n), less 64, and at most 8192; connections get the rest.',
  }),
  'samsa.in.flight.bytes': long(256 * MEBIBYTE, {
    min: MEBIBYTE,
    doc: 'Bytes of requests received and not yet answered, over all connections, above which reading stops.',
  }),
  'samsa.connection.in.flight.bytes': long(16 * MEBIBYTE, {
    min: 1024,
    doc: 'Bytes of requests received and not yet answered on one connection above which reading stops.',
  }),
  'samsa.connection.in.flight.requests': int(1000, {
    min: 1,
    doc: 'Requests received and not yet answered on one connection above which reading stops.',
  }),
  'samsa.connection.unsent.bytes': long(8 * MEBIBYTE, {
    min: 1024,
    doc: 'Bytes of answers a slow client has not taken above which its next request waits.',
  }),
} as const
