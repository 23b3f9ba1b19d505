// The optional native module for the broker's per-byte work. `checkBatch` validates a produced batch, and
// `sendFile` sends parts of log files to a socket. It never rejects a batch and never blocks: anything unusual
// is left to the TypeScript code that does the same work without it. See docs/decisions/0012.
#define _GNU_SOURCE
#define NAPI_VERSION 8
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <node_api.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

// ---- CRC-32C, using the processor's CRC instruction.

#if defined(__x86_64__)
#include <nmmintrin.h>
#define crc_word(crc, word) ((uint32_t)_mm_crc32_u64(crc, word))
#define crc_byte(crc, byte) _mm_crc32_u8(crc, byte)
static int has_crc(void) {
  __builtin_cpu_init();
  return __builtin_cpu_supports("sse4.2");
}
#elif defined(__aarch64__)
#include <arm_acle.h>
#include <sys/auxv.h>
#define crc_word(crc, word) __crc32cd(crc, word)
#define crc_byte(crc, byte) __crc32cb(crc, byte)
static int has_crc(void) { return (getauxval(AT_HWCAP) & (1 << 7)) != 0; }
#endif

// The instruction takes three cycles, but a new one can start every cycle, so three lanes run in parallel.
// The table `over` advances a checksum over LANE zero bytes, which is how the lanes are combined.
#define LANE 1024
static uint32_t over[4][256];

static uint32_t crc_run(uint32_t crc, const uint8_t *p, size_t n) {
  uint64_t word;
  for (; n >= 8; n -= 8, p += 8) {
    memcpy(&word, p, 8);
    crc = crc_word(crc, word);
  }
  for (; n > 0; n--) crc = crc_byte(crc, *p++);
  return crc;
}

static void prepare_crc(void) {
  static const uint8_t zeros[LANE];
  uint32_t table[4][256] = {{0}};
  for (int bit = 0; bit < 32; bit++) {
    uint32_t moved = crc_run(1u << bit, zeros, LANE);
    for (int n = 0; n < 256; n++)
      if (n >> (bit & 7) & 1) table[bit >> 3][n] ^= moved;
  }
  // Each thread that loads the module writes the same values.
  memcpy(over, table, sizeof over);
}

static uint32_t move_crc(uint32_t c) {
  return over[0][c & 255] ^ over[1][c >> 8 & 255] ^ over[2][c >> 16 & 255] ^ over[3][c >> 24];
}

static uint32_t crc32c(const uint8_t *p, size_t n) {
  uint32_t a = 0xffffffffu;
  for (; n >= 3 * LANE; n -= 3 * LANE, p += 3 * LANE) {
    uint32_t b = 0, c = 0;
    for (int i = 0; i < LANE; i += 8) {
      uint64_t x, y, z;
      memcpy(&x, p + i, 8);
      memcpy(&y, p + LANE + i, 8);
      memcpy(&z, p + 2 * LANE + i, 8);
      a = crc_word(a, x);
      b = crc_word(b, y);
      c = crc_word(c, z);
    }
    a = move_crc(move_crc(a) ^ b) ^ c;
  }
  return ~crc_run(a, p, n);
}

// ---- Record parsing. It follows protocol/records/record.ts.

static int long_varint(const uint8_t **at, const uint8_t *end, int longest, int64_t *value) {
  const uint8_t *p = *at;
  uint64_t bits = 0;
  for (int i = 0; i < longest && p < end; i++) {
    uint8_t byte = *p++;
    bits |= (uint64_t)(byte & 127) << 7 * i;
    if (byte > 127) continue;
    if (longest == 5 && bits >> 32) return 0;
    *at = p;
    *value = (int64_t)(bits >> 1) ^ -(int64_t)(bits & 1);
    return 1;
  }
  return 0;
}

static inline int varint(const uint8_t **at, const uint8_t *end, int longest, int64_t *value) {
  const uint8_t *p = *at;
  if (end - p < 2 || (p[0] & p[1]) > 127) return long_varint(at, end, longest, value);
  unsigned is_two = p[0] >> 7, bits = (p[0] & 127) | (is_two ? p[1] << 7 : 0);
  *value = (int32_t)(bits >> 1) ^ -(int32_t)(bits & 1);
  *at = p + 1 + is_two;
  return 1;
}

/** Skips a length-prefixed field. A negative length means null and has no bytes. */
static inline int skip(const uint8_t **at, const uint8_t *end, int64_t *length) {
  if (!varint(at, end, 5, length) || *length > end - *at) return 0;
  if (*length > 0) *at += *length;
  return 1;
}

/** Whether [p, end) holds exactly `count` well-formed records. Writes their statistics to `seen`, in the
 * order of SEEN in base/accelerator.ts. */
static int walk(const uint8_t *p, const uint8_t *end, int32_t count, double *seen) {
  int64_t least = INT64_MAX, most = INT64_MIN, keyless = 0;
  for (int32_t i = 0; i < count; i++) {
    int64_t size, time, offset, length, headers;
    if (!varint(&p, end, 5, &size) || size < 1 || size > end - p) return 0;
    const uint8_t *stop = p + size;
    p++;
    // Seven varint bytes hold 49 bits, which a double represents exactly.
    if (!varint(&p, stop, 7, &time) || !varint(&p, stop, 5, &offset)) return 0;
    if (!skip(&p, stop, &length)) return 0;
    keyless += length < 0;
    if (!skip(&p, stop, &length) || !varint(&p, stop, 5, &headers) || headers < 0) return 0;
    for (; headers > 0; headers--)
      if (!skip(&p, stop, &length) || length < 0 || !skip(&p, stop, &length)) return 0;
    if (p != stop) return 0;
    if (time < least) least = time;
    if (time > most) most = time;
  }
  seen[0] = least;
  seen[1] = most;
  seen[2] = keyless;
  return count > 0 && p == end;
}

#define HEADER_BYTES 61
enum { CRC_AT = 17, ATTRIBUTES_AT = 21, COUNT_AT = 57 };

static uint32_t be32(const uint8_t *p) { return (uint32_t)p[0] << 24 | p[1] << 16 | p[2] << 8 | p[3]; }

static int is_fine(const uint8_t *batch, size_t length, double *seen) {
  if (batch[ATTRIBUTES_AT + 1] & 7) return 0;
  if (crc32c(batch + ATTRIBUTES_AT, length - ATTRIBUTES_AT) != be32(batch + CRC_AT)) return 0;
  return walk(batch + HEADER_BYTES, batch + length, (int32_t)be32(batch + COUNT_AT), seen);
}

/** checkBatch(bytes, start, length) returns whether the batch is uncompressed, with a valid checksum and records. */
static napi_value check_batch(napi_env env, napi_callback_info info) {
  napi_value arg[3], result;
  size_t count = 3, size;
  void *bytes, *seen;
  int64_t start, length;
  int verdict = 0;
  napi_get_cb_info(env, info, &count, arg, NULL, &seen);
  if (napi_get_buffer_info(env, arg[0], &bytes, &size) == napi_ok &&
      napi_get_value_int64(env, arg[1], &start) == napi_ok &&
      napi_get_value_int64(env, arg[2], &length) == napi_ok && start >= 0 && length > HEADER_BYTES &&
      start <= (int64_t)size && length <= (int64_t)size - start) {
    verdict = is_fine((uint8_t *)bytes + start, length, seen);
  }
  napi_get_boolean(env, verdict, &result);
  return result;
}

// ---- Sending file regions to sockets.

#define PIECE_BYTES (256u << 10)

/** Whether the byte is in the page cache. It uses a raw system call, because older C libraries
 * have no preadv2 function. */
static int is_cached(int file, off_t at) {
  unsigned char byte;
  struct iovec one = {&byte, 1};
  long got = syscall(SYS_preadv2, file, &one, 1L, at, 0L, RWF_NOWAIT);
  if (got >= 0 || errno != EOPNOTSUPP) return got == 1;
  // tmpfs and overlayfs do not support RWF_NOWAIT. Mapping a page does not read it.
  void *page = mmap(NULL, 1, PROT_READ, MAP_SHARED, file, at - at % getpagesize());
  if (page == MAP_FAILED) return 0;
  int is_resident = mincore(page, 1, &byte) == 0 && (byte & 1);
  munmap(page, 1);
  return is_resident;
}

/** sendFile(socket, file, position, length) sends n bytes without blocking. It returns n if all bytes were sent
 * or the socket is full. It returns -1 - n if the caller must read the next byte itself, because that byte is
 * not cached, does not exist, or cannot be sent this way. */
static napi_value send_file(napi_env env, napi_callback_info info) {
  napi_value arg[4], result;
  size_t count = 4;
  int32_t socket = -1, file = -1;
  int64_t position = 0, length = 0, sent = 0;
  int is_read = 0;
  napi_get_cb_info(env, info, &count, arg, NULL, NULL);
  napi_get_value_int32(env, arg[0], &socket);
  napi_get_value_int32(env, arg[1], &file);
  napi_get_value_int64(env, arg[2], &position);
  napi_get_value_int64(env, arg[3], &length);
  while (sent < length) {
    size_t piece = length - sent < PIECE_BYTES ? (size_t)(length - sent) : PIECE_BYTES;
    off_t from = position + sent;
    is_read = !is_cached(file, from) || !is_cached(file, from + piece - 1);
    if (is_read) break;
    ssize_t took = sendfile(socket, file, &from, piece);
    if (took < 0 && errno == EINTR) continue;
    // The caller's ordinary write will hit the same error, and Node reports it.
    is_read = took == 0 || (took < 0 && errno != EAGAIN);
    if (took <= 0) break;
    sent += took;
    if ((size_t)took < piece) break;
  }
  napi_create_int64(env, is_read ? -1 - sent : sent, &result);
  return result;
}

/** useReno(listener). Linux lets every user choose Reno. After an error, the default stays. */
static napi_value use_reno(napi_env env, napi_callback_info info) {
  napi_value arg;
  size_t count = 1;
  int32_t listener = -1;
  napi_get_cb_info(env, info, &count, &arg, NULL, NULL);
  napi_get_value_int32(env, arg, &listener);
  setsockopt(listener, IPPROTO_TCP, TCP_CONGESTION, "reno", 4);
  return NULL;
}

/** Exports nothing if the processor has no CRC instruction. */
NAPI_MODULE_INIT() {
  napi_ref keeps_memory_alive;
  void *memory;
  napi_value buffer, seen, function;
  if (!has_crc()) return exports;
  prepare_crc();
  napi_create_arraybuffer(env, 3 * sizeof(double), &memory, &buffer);
  napi_create_typedarray(env, napi_float64_array, 3, buffer, 0, &seen);
  napi_create_reference(env, buffer, 1, &keeps_memory_alive);
  napi_set_named_property(env, exports, "seen", seen);
  napi_create_function(env, "checkBatch", NAPI_AUTO_LENGTH, check_batch, memory, &function);
  napi_set_named_property(env, exports, "checkBatch", function);
  napi_create_function(env, "sendFile", NAPI_AUTO_LENGTH, send_file, NULL, &function);
  napi_set_named_property(env, exports, "sendFile", function);
  napi_create_function(env, "useReno", NAPI_AUTO_LENGTH, use_reno, NULL, &function);
  napi_set_named_property(env, exports, "useReno", function);
  return exports;
}
