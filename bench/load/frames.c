// Sends Produce requests as raw frames from one thread with epoll. It uses no client library, so
// that the server is the bottleneck. Checks the correlation id and error code of every response.
// Errors are counted and make the program exit with code 1.
//
//   frames produce --port P --requests N [options]
//
//   --host H         127.0.0.1
//   --topic T        frames
//   --partitions P   1; request i goes to partition i modulo P
//   --connections C  1
//   --in-flight F    1; the maximum number of requests in flight per connection
//   --bytes B        100; the value of the one record in each request
//   --rate R         0; requests per second per connection, regardless of responses; 0: no pacing
//   --timeout S      30; exit with code 1 after S seconds without a response
//
// Uses Produce v9 or v7. In the output, `bytes` counts record batches including their headers.
#include <fcntl.h>
#include <getopt.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/uio.h>

#include "handshake.h"

enum { MAX_EVENTS = 256, MAX_FRAMES_PER_WRITE = 64 };
/** The error code for a response that does not match its request: Kafka's CORRUPT_MESSAGE. */
enum { CORRUPT_ANSWER = 2 };

static struct {
  const char *host;
  int port, version, connections, inFlight;
  bool isFlexible;
  int64_t requests, bytes, rate, timeoutSeconds;
  Topic topic;
} options = {.host = "127.0.0.1",
             .connections = 1,
             .inFlight = 1,
             .bytes = 100,
             .timeoutSeconds = 30,
             .topic = {.name = "frames", .partitions = 1}};

/** One in-flight request. It has its own head, while all requests share the batch and tags. */
typedef struct {
  Bytes head;
  uint64_t startNs;
} Slot;

typedef struct {
  int fd;
  /** The numbers of requests to send, prepared, fully written to the socket, and responded to. */
  int64_t due, made, written, answered;
  size_t writtenBytes;
  bool wantsToWrite;
  Slot *slots;
  Bytes in;
  /** The bytes that are still missing from a partially received response. */
  size_t missing;
} Connection;

static Result result;
static Bytes batch, trailer;
/** The position of the partition index in the head of a request. */
static size_t partitionAt;
static Connection *connections;
static int events, living;
static uint64_t firstNs, lastNs;

static void readOptions(int count, char **arguments) {
  static const struct option known[] = {
      {"host", 1, 0, 'h'},        {"port", 1, 0, 'p'},      {"topic", 1, 0, 't'},
      {"partitions", 1, 0, 'P'},  {"requests", 1, 0, 'n'},  {"connections", 1, 0, 'c'},
      {"in-flight", 1, 0, 'f'},   {"bytes", 1, 0, 'b'},     {"timeout", 1, 0, 'T'},
      {"rate", 1, 0, 'r'},        {0, 0, 0, 0}};
  if (count < 2 || strcmp(arguments[1], "produce") != 0) fail("usage: frames produce [options]");
  for (int letter, i = 0; (letter = getopt_long(count - 1, arguments + 1, "", known, &i)) != -1;) {
    const char *name = known[i].name;
    switch (letter) {
      case 'h': options.host = optarg; break;
      case 't': options.topic.name = optarg; break;
      case 'p': options.port = (int)numberOf(name, optarg, 1); break;
      case 'P': options.topic.partitions = (int)numberOf(name, optarg, 1); break;
      case 'n': options.requests = numberOf(name, optarg, 1); break;
      case 'c': options.connections = (int)numberOf(name, optarg, 1); break;
      case 'f': options.inFlight = (int)numberOf(name, optarg, 1); break;
      case 'b': options.bytes = numberOf(name, optarg, 0); break;
      case 'r': options.rate = numberOf(name, optarg, 0); break;
      case 'T': options.timeoutSeconds = numberOf(name, optarg, 1); break;
      default: fail("the options stand at the head of bench/load/frames.c");
    }
  }
  if (options.port == 0 || options.requests == 0) fail("--port or --requests is missing");
}

static void makeHead(Bytes *head) {
  bool flexible = options.isFlexible;
  startFrame(head, PRODUCE, options.version, flexible);
  putNullString(head, flexible);
  put16(head, 1);
  put32(head, 30000);
  putCount(head, flexible, 1);
  putString(head, flexible, options.topic.name);
  putCount(head, flexible, 1);
  partitionAt = head->length;
  put32(head, 0);
  putCount(head, flexible, batch.length);
  setBig32(head->at, head->length + batch.length + trailer.length - 4);
}

static void makeRequest(Connection *connection, uint64_t now) {
  Slot *slot = &connection->slots[connection->made % options.inFlight];
  setBig32(slot->head.at + CORRELATION_AT, (uint32_t)connection->made);
  int64_t index = connection->made * options.connections + (connection - connections);
  setBig32(slot->head.at + partitionAt, (uint32_t)(index % options.topic.partitions));
  slot->startNs = now;
  connection->made++;
}

static void watch(Connection *connection, bool wantsToWrite) {
  if (connection->wantsToWrite == wantsToWrite) return;
  connection->wantsToWrite = wantsToWrite;
  struct epoll_event event = {.events = EPOLLIN | (wantsToWrite ? EPOLLOUT : 0),
                              .data.ptr = connection};
  epoll_ctl(events, EPOLL_CTL_MOD, connection->fd, &event);
}

/** Fills `parts` with the unwritten parts of the frames, and returns their number. */
static int gather(const Connection *connection, struct iovec *parts) {
  int count = 0;
  size_t skip = connection->writtenBytes;
  int64_t last = connection->made;
  if (last > connection->written + MAX_FRAMES_PER_WRITE) {
    last = connection->written + MAX_FRAMES_PER_WRITE;
  }
  for (int64_t i = connection->written; i < last; i++) {
    const Bytes *pieces[] = {&connection->slots[i % options.inFlight].head, &batch, &trailer};
    for (int j = 0; j < 3; j++) {
      if (skip >= pieces[j]->length) {
        skip -= pieces[j]->length;
        continue;
      }
      parts[count++] = (struct iovec){pieces[j]->at + skip, pieces[j]->length - skip};
      skip = 0;
    }
  }
  return count;
}

static void countWritten(Connection *connection, size_t bytes) {
  connection->writtenBytes += bytes;
  while (connection->written < connection->made) {
    size_t length = connection->slots[connection->written % options.inFlight].head.length;
    length += batch.length + trailer.length;
    if (connection->writtenBytes < length) break;
    connection->writtenBytes -= length;
    connection->written++;
  }
}

static void writeOut(Connection *connection) {
  while (connection->written < connection->made) {
    struct iovec parts[3 * MAX_FRAMES_PER_WRITE];
    int count = gather(connection, parts);
    ssize_t wrote = writev(connection->fd, parts, count);
    if (wrote < 0 && errno == EINTR) continue;
    if (wrote < 0 && errno == EAGAIN) {
      watch(connection, true);
      return;
    }
    if (wrote < 0) fail("cannot send to the server: %s", strerror(errno));
    countWritten(connection, (size_t)wrote);
  }
  watch(connection, false);
}

/** Prepares and writes the requests that may be sent now. */
static void pump(Connection *connection, uint64_t now) {
  int64_t due = connection->due, paced = 1 + (int64_t)((double)(now - firstNs) / 1e9 * (double)options.rate);
  if (options.rate > 0 && paced < due) due = paced;
  while (connection->made < due && connection->made - connection->answered < options.inFlight) {
    makeRequest(connection, now);
  }
  writeOut(connection);
}

static void takeAnswer(Connection *connection, Reader *reader, uint64_t now) {
  bool flexible = options.isFlexible;
  int32_t id = get32(reader);
  if (id != (int32_t)connection->answered) {
    fail("answer %d came where %d was due", id, (int32_t)connection->answered);
  }
  Slot *slot = &connection->slots[connection->answered % options.inFlight];
  recordNs(&result.latency, now > slot->startNs ? now - slot->startNs : 0);
  result.requests++;
  skipTags(reader, flexible);
  int64_t topics = getCount(reader, flexible);
  skipString(reader, flexible);
  int64_t partitions = getCount(reader, flexible);
  get32(reader);
  int16_t error = get16(reader);
  if (topics != 1 || partitions != 1 || reader->isShort) error = CORRUPT_ANSWER;
  if (error != 0) addErrors(&result, error, 1);
  else {
    result.records++;
    result.bytes += batch.length;
  }
  if (++connection->answered == connection->due) living--;
}

/** Processes the complete response frames, and returns the number of leftover bytes. */
static size_t takeAnswers(Connection *connection, uint64_t now) {
  const uint8_t *at = connection->in.at, *end = at + connection->in.length;
  connection->missing = 0;
  while (end - at >= 4) {
    Reader reader = {at, end, false};
    int32_t size = get32(&reader);
    if (size < 4 || size > 1 << 30) fail("the server sent a frame of %d bytes", size);
    if (end - reader.at < size) {
      connection->missing = (size_t)(size - (end - reader.at));
      break;
    }
    if (connection->answered == connection->written) fail("an answer came that nothing asked for");
    reader.end = reader.at + size;
    at = reader.end;
    takeAnswer(connection, &reader, now);
  }
  return (size_t)(end - at);
}

static void readIn(Connection *connection) {
  Bytes *in = &connection->in;
  makeRoom(in, connection->missing > 65536 ? connection->missing : 65536);
  ssize_t got = recv(connection->fd, in->at + in->length, in->room - in->length, 0);
  if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (got < 0) fail("cannot read from the server: %s", strerror(errno));
  if (got == 0) fail("the server closed a connection with requests open");
  in->length += (size_t)got;
  lastNs = monotonicNs();
  size_t whole = in->length, rest = takeAnswers(connection, lastNs);
  if (rest > 0 && rest < whole) memmove(in->at, in->at + whole - rest, rest);
  in->length = rest;
}

/** Opens one connection and prepares all its slots. */
static void openConnection(Connection *connection, int64_t due) {
  connection->fd = connectTo(options.host, options.port);
  fcntl(connection->fd, F_SETFL, O_NONBLOCK);
  connection->due = due;
  connection->slots = calloc((size_t)options.inFlight, sizeof(Slot));
  for (int i = 0; i < options.inFlight; i++) makeHead(&connection->slots[i].head);
  struct epoll_event event = {.events = EPOLLIN, .data.ptr = connection};
  epoll_ctl(events, EPOLL_CTL_ADD, connection->fd, &event);
}

static void run(void) {
  int64_t each = options.requests / options.connections;
  int64_t more = options.requests % options.connections;
  if (each == 0) fail("there are more connections than requests");
  events = epoll_create1(0);
  connections = calloc((size_t)options.connections, sizeof(Connection));
  for (int i = 0; i < options.connections; i++) openConnection(&connections[i], each + (i < more));
  living = options.connections;
  firstNs = lastNs = monotonicNs();
  for (int i = 0; i < options.connections; i++) pump(&connections[i], firstNs);
  struct epoll_event happened[MAX_EVENTS];
  while (living > 0) {
    int count = epoll_wait(events, happened, MAX_EVENTS, options.rate > 0 ? 1 : 1000);
    if (count < 0 && errno != EINTR) fail("cannot wait for events: %s", strerror(errno));
    if (count == 0 && monotonicNs() - lastNs > (uint64_t)options.timeoutSeconds * 1000000000u) {
      fail("no answer for %lld s, %d connections wait", (long long)options.timeoutSeconds, living);
    }
    for (int i = 0; i < count; i++) {
      Connection *connection = happened[i].data.ptr;
      if ((happened[i].events & ~(uint32_t)EPOLLOUT) != 0) readIn(connection);
      pump(connection, lastNs);
    }
    for (int i = 0; count == 0 && options.rate > 0 && i < options.connections; i++) {
      pump(&connections[i], monotonicNs());
    }
  }
}

int main(int count, char **arguments) {
  signal(SIGPIPE, SIG_IGN);
  readOptions(count, arguments);
  Handshake shake = startHandshake(options.host, options.port);
  options.version = versionOf(&shake, PRODUCE, 7, 9) == 9 ? 9 : 7;
  options.isFlexible = options.version == 9;
  awaitLeaders(&shake, &options.topic);
  close(shake.fd);
  putBatch(&batch, (size_t)options.bytes, wallClockMs());
  for (int i = 0; i < 3; i++) putTags(&trailer, options.isFlexible);
  result.cpuBefore = ownCpuSeconds();
  run();
  result.seconds = (double)(lastNs - firstNs) / 1e9;
  printResult(&result);
  if (result.errors > 0) {
    fail("%llu answers carried an error, see errorsByCode", (unsigned long long)result.errors);
  }
  return 0;
}
