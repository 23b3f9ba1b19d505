// Generates application-like load with one librdkafka producer, or with consumers that each read
// the whole topic. Checks every delivery report, that consumed offsets are consecutive, and the
// record counts. On any error it prints a message to stderr and exits with code 1.
//
//   clients produce|consume --port P --records N [options]
//
//   --host H         127.0.0.1
//   --topic T        clients
//   --partitions P   1; the producer uses them in turn, and consumers read all of them
//   --bytes B        1000; the value of one record, half of it random (about 2:1 when compressed)
//   --values V       random; or json, for orders of at most --bytes bytes
//   --acks A         1; or all
//   --rate R         records per second; 0: as fast as the queue accepts them
//   --codec C        none; or gzip, snappy, lz4, zstd
//   --consumers N    1; each is a thread with its own client
//   --timeout S      30; exit with code 1 after S seconds without progress
//   --conf K=V       a property of librdkafka, such as ssl.ca.location; may be repeated
//
// In the output, `bytes` counts record values, and `requests` is 0 because librdkafka does not
// report it. Produce latencies are librdkafka's own, from the produce call to the delivery report,
// including queue time.
#include <getopt.h>
#include <librdkafka/rdkafka.h>
#include <pthread.h>

#include "handshake.h"
#include "orders.h"

enum { MAX_PROPERTIES = 16, POOL_BYTES = 4 << 20, MAX_CONCURRENT = 10000, RECORDS_BETWEEN_POLLS = 500, RECORDS_BETWEEN_WAITS = 50 };

static struct {
  const char *host;
  const char *codec, *acks;
  bool isJson;
  int port;
  int64_t rate, records, bytes, consumers, timeoutSeconds;
  Topic topic;
  char *properties[MAX_PROPERTIES];
  int propertyCount;
} options = {.host = "127.0.0.1",
             .codec = "none",
             .acks = "1",
             .bytes = 1000,
             .consumers = 1,
             .timeoutSeconds = 30,
             .topic = {.name = "clients", .partitions = 1}};

/** The combined result of all threads. */
static Result result;
static uint64_t firstNs, endNs;
static pthread_mutex_t resultLock = PTHREAD_MUTEX_INITIALIZER;
static pthread_barrier_t ready;

static thread_local rd_kafka_t *client;
static thread_local rd_kafka_topic_t *topic;
static thread_local uint64_t lastNs;

static void readOptions(int count, char **arguments) {
  static const struct option known[] = {
      {"host", 1, 0, 'h'},       {"port", 1, 0, 'p'},    {"topic", 1, 0, 't'},
      {"partitions", 1, 0, 'P'}, {"records", 1, 0, 'n'}, {"bytes", 1, 0, 'b'},
      {"timeout", 1, 0, 'T'},    {"codec", 1, 0, 'c'},   {"consumers", 1, 0, 'C'},
      {"acks", 1, 0, 'a'},       {"rate", 1, 0, 'r'},    {"conf", 1, 0, 'x'},
      {"values", 1, 0, 'v'},     {0, 0, 0, 0}};
  for (int letter, i = 0; (letter = getopt_long(count - 1, arguments + 1, "", known, &i)) != -1;) {
    const char *name = known[i].name;
    switch (letter) {
      case 'h': options.host = optarg; break;
      case 't': options.topic.name = optarg; break;
      case 'c': options.codec = optarg; break;
      case 'v': options.isJson = strcmp(optarg, "json") == 0; break;
      case 'a': options.acks = optarg; break;
      case 'r': options.rate = numberOf(name, optarg, 0); break;
      case 'C': options.consumers = numberOf(name, optarg, 1); break;
      case 'p': options.port = (int)numberOf(name, optarg, 1); break;
      case 'P': options.topic.partitions = (int)numberOf(name, optarg, 1); break;
      case 'n': options.records = numberOf(name, optarg, 1); break;
      case 'b': options.bytes = numberOf(name, optarg, 1); break;
      case 'x':
        if (options.propertyCount == MAX_PROPERTIES) fail("there are too many --conf");
        options.properties[options.propertyCount++] = optarg;
        break;
      case 'T': options.timeoutSeconds = numberOf(name, optarg, 1); break;
      default: fail("the options stand at the head of bench/load/clients.c");
    }
  }
  if (options.port == 0 || options.records == 0) fail("--port or --records is missing");
  if (options.isJson && options.bytes < MAX_ORDER_BYTES) fail("--bytes is too small for JSON");
}

static void setting(rd_kafka_conf_t *conf, const char *key, const char *value) {
  char why[512];
  if (rd_kafka_conf_set(conf, key, value, why, sizeof why) != RD_KAFKA_CONF_OK) fail("%s", why);
}

static void openClient(rd_kafka_type_t type, rd_kafka_conf_t *conf) {
  char servers[300], why[512];
  snprintf(servers, sizeof servers, "%s:%d", options.host, options.port);
  setting(conf, "bootstrap.servers", servers);
  setting(conf, "client.id", "bench");
  for (int i = 0; i < options.propertyCount; i++) {
    char key[100];
    const char *end = strchr(options.properties[i], '=');
    if (end == NULL || end - options.properties[i] >= (long)sizeof key) fail("--conf is no K=V");
    snprintf(key, sizeof key, "%.*s", (int)(end - options.properties[i]), options.properties[i]);
    setting(conf, key, end + 1);
  }
  client = rd_kafka_new(type, conf, why, sizeof why);
  if (client == NULL) fail("%s", why);
  topic = rd_kafka_topic_new(client, options.topic.name, NULL);
  if (topic == NULL) fail("%s", rd_kafka_err2str(rd_kafka_last_error()));
}

/** Starts timing, after connections, API versions and leaders have been established. */
static void startClock(void) {
  const struct rd_kafka_metadata *metadata;
  rd_kafka_resp_err_t error = rd_kafka_metadata(client, 0, topic, &metadata, 20000);
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) fail("metadata: %s", rd_kafka_err2str(error));
  rd_kafka_metadata_destroy(metadata);
  if (pthread_barrier_wait(&ready) == PTHREAD_BARRIER_SERIAL_THREAD) {
    result.cpuBefore = ownCpuSeconds();
    firstNs = monotonicNs();
  }
  pthread_barrier_wait(&ready);
  lastNs = firstNs;
}

/** Stops timing for this thread and adds its counts to the result. */
static void addToResult(uint64_t records, uint64_t bytes) {
  pthread_mutex_lock(&resultLock);
  result.records += records;
  result.bytes += bytes;
  if (lastNs > endNs) endNs = lastNs;
  pthread_mutex_unlock(&resultLock);
}

static bool isStuck(uint64_t lastProgress) {
  return monotonicNs() - lastProgress > (uint64_t)options.timeoutSeconds * 1000000000u;
}

static void onDelivered(rd_kafka_t *from, const rd_kafka_message_t *message, void *opaque) {
  (void)from;
  (void)opaque;
  lastNs = monotonicNs();
  if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) {
    addErrors(&result, message->err, 1);
    return;
  }
  result.records++;
  result.bytes += message->len;
  int64_t us = rd_kafka_message_latency(message);
  recordNs(&result.latency, us > 0 ? (uint64_t)us * 1000 : 0);
}

static void hand(int64_t index, void *value, size_t length) {
  int32_t partition = (int32_t)(index % options.topic.partitions);
  uint64_t lastProgress = monotonicNs();
  while (rd_kafka_produce(topic, partition, 0, value, length, NULL, 0, NULL) != 0) {
    if (rd_kafka_last_error() != RD_KAFKA_RESP_ERR__QUEUE_FULL) {
      fail("produce: %s", rd_kafka_err2str(rd_kafka_last_error()));
    }
    if (rd_kafka_poll(client, 10) > 0) lastProgress = monotonicNs();
    if (isStuck(lastProgress)) {
      fail("the queue of the producer is full for %lld s", (long long)options.timeoutSeconds);
    }
  }
}

/** Waits until the record with this index is due. */
static void keepPace(int64_t index) {
  if (options.rate == 0) return;
  uint64_t due = firstNs + (uint64_t)((double)index / (double)options.rate * 1e9);
  while (monotonicNs() < due) rd_kafka_poll(client, 1);
}

static void produce(void) {
  // Use many more distinct values than fit in a codec's window.
  int64_t pool = POOL_BYTES / options.bytes > 4 ? POOL_BYTES / options.bytes : 4;
  uint8_t *values = malloc((size_t)(pool * options.bytes));
  uint64_t seed = 0x9e3779b97f4a7c15u;
  size_t *lengths = malloc((size_t)pool * sizeof(size_t));
  for (int64_t i = 0; i < pool; i++) {
    uint8_t *value = values + i * options.bytes;
    if (options.isJson) lengths[i] = fillOrder((char *)value, (int)i);
    else fillHalfRandom(value, lengths[i] = (size_t)options.bytes, &seed);
  }
  rd_kafka_conf_t *conf = rd_kafka_conf_new();
  setting(conf, "acks", options.acks);
  setting(conf, "linger.ms", "5");
  setting(conf, "compression.codec", options.codec);
  setting(conf, "batch.size", "1000000");
  setting(conf, "batch.num.messages", "100000");
  setting(conf, "queue.buffering.max.messages", "200000");
  setting(conf, "queue.buffering.max.kbytes", "262144");
  rd_kafka_conf_set_dr_msg_cb(conf, onDelivered);
  openClient(RD_KAFKA_PRODUCER, conf);
  startClock();
  for (int64_t i = 0; i < options.records; i++) {
    hand(i, values + (i % pool) * options.bytes, lengths[i % pool]);
    if (i % RECORDS_BETWEEN_POLLS == 0) rd_kafka_poll(client, 0);
    if (i % RECORDS_BETWEEN_WAITS == 0) keepPace(i);
  }
  // Wait for the remaining delivery reports.
  uint64_t lastProgress = monotonicNs();
  while (rd_kafka_outq_len(client) > 0) {
    if (rd_kafka_poll(client, 10) > 0) lastProgress = monotonicNs();
    if (isStuck(lastProgress)) {
      fail("%d records have no delivery report after %lld s", rd_kafka_outq_len(client),
           (long long)options.timeoutSeconds);
    }
  }
  addToResult(0, 0);
}

/** Returns each partition's start offset. Exits if the topic lacks the expected record count. */
static int64_t *findPositions(void) {
  int64_t *positions = calloc((size_t)options.topic.partitions, sizeof(int64_t)), sum = 0;
  for (int i = 0; i < options.topic.partitions; i++) {
    int64_t low, high;
    rd_kafka_resp_err_t error =
        rd_kafka_query_watermark_offsets(client, options.topic.name, i, &low, &high, 20000);
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR) fail("offsets: %s", rd_kafka_err2str(error));
    positions[i] = low;
    sum += high - low;
  }
  if (sum != options.records) {
    fail("%lld records are there, not %lld", (long long)sum, (long long)options.records);
  }
  return positions;
}

/** Returns the size of the value. */
static size_t takeMessage(int64_t *positions, const rd_kafka_message_t *message) {
  if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) {
    fail("consume: %s", rd_kafka_message_errstr(message));
  }
  int64_t due = positions[message->partition]++;
  if (message->offset != due) {
    fail("offset %lld of partition %d came where %lld was due", (long long)message->offset,
         message->partition, (long long)due);
  }
  return message->len;
}

static void *consume(void *unused) {
  (void)unused;
  rd_kafka_conf_t *conf = rd_kafka_conf_new();
  setting(conf, "auto.offset.reset", "error");
  openClient(RD_KAFKA_CONSUMER, conf);
  int64_t *positions = findPositions();
  startClock();
  rd_kafka_queue_t *queue = rd_kafka_queue_new(client);
  rd_kafka_message_t **messages = malloc(MAX_CONCURRENT * sizeof *messages);
  for (int i = 0; i < options.topic.partitions; i++) {
    if (rd_kafka_consume_start_queue(topic, i, positions[i], queue) != 0) {
      fail("consume: %s", rd_kafka_err2str(rd_kafka_last_error()));
    }
  }
  uint64_t records = 0, bytes = 0;
  while (records < (uint64_t)options.records) {
    // Asking for more records than are left would make the last call wait for its timeout.
    uint64_t left = (uint64_t)options.records - records;
    ssize_t count = rd_kafka_consume_batch_queue(queue, 100, messages, left < MAX_CONCURRENT ? left : MAX_CONCURRENT);
    for (ssize_t i = 0; i < count; i++) {
      bytes += takeMessage(positions, messages[i]);
      rd_kafka_message_destroy(messages[i]);
    }
    if (count > 0) {
      records += (uint64_t)count;
      lastNs = monotonicNs();
    }
    if (isStuck(lastNs)) {
      fail("%llu of %lld records came, and none for %lld s", (unsigned long long)records,
           (long long)options.records, (long long)options.timeoutSeconds);
    }
  }
  addToResult(records, bytes);
  return NULL;
}

static void consumeAll(void) {
  pthread_t *threads = calloc((size_t)options.consumers, sizeof *threads);
  for (int64_t i = 0; i < options.consumers; i++) {
    if (pthread_create(&threads[i], NULL, consume, NULL) != 0) fail("a thread cannot be started");
  }
  for (int64_t i = 0; i < options.consumers; i++) pthread_join(threads[i], NULL);
}

int main(int count, char **arguments) {
  const char *mode = count > 1 ? arguments[1] : "";
  bool isProducer = strcmp(mode, "produce") == 0;
  if (!isProducer && strcmp(mode, "consume") != 0) fail("usage: clients produce|consume [options]");
  readOptions(count, arguments);
  // The handshake code has no TLS, so skip it when librdkafka properties are given.
  if (options.propertyCount == 0) {
    Handshake shake = startHandshake(options.host, options.port);
    awaitLeaders(&shake, &options.topic);
    close(shake.fd);
  }
  pthread_barrier_init(&ready, NULL, isProducer ? 1 : (unsigned)options.consumers);
  if (isProducer) produce();
  else consumeAll();
  result.seconds = (double)(endNs - firstNs) / 1e9;
  printResult(&result);
  if (result.errors > 0) {
    fail("%llu records were not delivered, see errorsByCode", (unsigned long long)result.errors);
  }
  // Exit without closing the client, because an orderly close takes up to a second.
  fflush(stdout);
  _exit(0);
}
