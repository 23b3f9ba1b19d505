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
#include <stdlib.h>
#include <string.h>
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

// ---- lz4 decoding. It follows protocol/records/compression/lz4.ts but omits the rare forms.

static uint32_t le32(const uint8_t *p) {
  uint32_t value;
  memcpy(&value, p, 4);
  return value;
}

/** Spare bytes after the end of the output, because 16-byte copies may write past it. */
#define SLACK 32

/** Adds the continuation bytes of a length. Returns 0 if the input ends first. */
static int add_length(const uint8_t **at, const uint8_t *end, size_t *length) {
  uint8_t byte;
  do {
    if (*at >= end) return 0;
    byte = *(*at)++;
    *length += byte;
  } while (byte == 255);
  return 1;
}

/** Decodes the block [in, in_end) to [out, out_end). Matches reach back to `history`. Returns the end of the
 * output, or NULL. */
static uint8_t *lz4_block(const uint8_t *in, const uint8_t *in_end, const uint8_t *history, uint8_t *out,
                          uint8_t *out_end) {
  while (in < in_end) {
    unsigned token = *in++;
    size_t length = token >> 4;
    if (length == 15 && !add_length(&in, in_end, &length)) return NULL;
    if (length > (size_t)(in_end - in) || length > (size_t)(out_end - out)) return NULL;
    if (length <= 16 && in_end - in >= 16) memcpy(out, in, 16);
    else memcpy(out, in, length);
    in += length;
    out += length;
    if (in == in_end) return out;
    if (in_end - in < 2) return NULL;
    size_t distance = in[0] | in[1] << 8;
    in += 2;
    length = token & 15;
    if (length == 15 && !add_length(&in, in_end, &length)) return NULL;
    length += 4;
    if (distance == 0 || distance > (size_t)(out - history)) return NULL;
    if (length > (size_t)(out_end - out)) return NULL;
    const uint8_t *from = out - distance;
    uint8_t *stop = out + length;
    if (distance < 16) {
      // The match overlaps itself. Copy 16 bytes one by one, and the rest from whole periods earlier.
      for (int i = 0; i < 16; i++) out[i] = from[i];
      out += 16;
      from = out - (16 + distance - 1) / distance * distance;
    }
    for (; out < stop; out += 16, from += 16) memcpy(out, from, 16);
    out = stop;
  }
  return NULL;
}

static uint32_t rotate(uint32_t value, int bits) { return value << bits | value >> (32 - bits); }

static uint32_t xxh32(const uint8_t *p, size_t n) {
  const uint32_t A = 2654435761u, B = 2246822519u, C = 3266489917u, D = 668265263u, E = 374761393u;
  const uint8_t *end = p + n;
  uint32_t hash = E;
  if (n >= 16) {
    uint32_t lane[4] = {A + B, B, 0, 0u - A};
    for (; end - p >= 16; p += 16)
      for (int i = 0; i < 4; i++) lane[i] = rotate(lane[i] + le32(p + 4 * i) * B, 13) * A;
    hash = rotate(lane[0], 1) + rotate(lane[1], 7) + rotate(lane[2], 12) + rotate(lane[3], 18);
  }
  hash += (uint32_t)n;
  for (; end - p >= 4; p += 4) hash = rotate(hash + le32(p) * C, 17) * D;
  for (; p < end; p++) hash = rotate(hash + *p * E, 11) * A;
  hash = (hash ^ hash >> 15) * B;
  hash = (hash ^ hash >> 13) * C;
  return hash ^ hash >> 16;
}

/** The state of one Node environment, which is the main thread or a worker. */
typedef struct {
  /** Decompressed records; only used during a call. */
  uint8_t *scratch;
  size_t room;
  /** The backing memory of the exported `seen` array. */
  double *seen;
  napi_ref seen_ref;
} State;

/** A scratch buffer larger than this is freed after the call. */
#define KEPT_BYTES (4u << 20)

static int reserve(State *state, size_t bytes) {
  if (bytes + SLACK <= state->room) return 1;
  size_t room = bytes + SLACK > 2 * state->room ? bytes + SLACK : 2 * state->room;
  uint8_t *larger = realloc(state->scratch, room);
  if (larger == NULL) return 0;
  state->scratch = larger;
  state->room = room;
  return 1;
}

/** Decodes the single frame in [p, end) into scratch. Returns its size, at most `limit`, or -1. */
static int64_t lz4_frame(State *state, const uint8_t *p, const uint8_t *end, size_t limit) {
  if (end - p < 11 || le32(p) != 0x184d2204) return -1;
  unsigned flags = p[4], size_code = p[5] >> 4 & 7;
  ptrdiff_t header = 6 + (flags & 0x08 ? 8 : 0);
  if ((flags & 0xc0) != 0x40 || flags & 0x01 || size_code < 4 || end - p < header + 5) return -1;
  if ((xxh32(p + 4, header - 4) >> 8 & 255) != p[header]) return -1;
  size_t most = (size_t)1 << (8 + 2 * size_code), made = 0;
  for (p += header + 1;;) {
    if (end - p < 4) return -1;
    uint32_t word = le32(p), size = word & 0x7fffffff;
    p += 4;
    if (word == 0) break;
    if (size > most || size > (size_t)(end - p)) return -1;
    size_t room = limit - made < most ? limit - made : most;
    if (!reserve(state, made + room)) return -1;
    uint8_t *out = state->scratch + made;
    if (word >> 31) {
      if (size > room) return -1;
      memcpy(out, p, size);
      made += size;
    } else {
      uint8_t *to = lz4_block(p, p + size, flags & 0x20 ? out : state->scratch, out, out + room);
      if (to == NULL) return -1;
      made = to - state->scratch;
    }
    if (flags & 0x10) {
      if ((size_t)(end - p) < (size_t)size + 4 || le32(p + size) != xxh32(p, size)) return -1;
      p += 4;
    }
    p += size;
  }
  return end - p == (flags & 0x04 ? 4 : 0) ? (int64_t)made : -1;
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
  int64_t least = INT64_MAX, most = INT64_MIN, largest = 0, keyless = 0, gaps = 0;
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
    if (size > largest) largest = size;
    gaps += offset != i;
  }
  seen[0] = least;
  seen[1] = most;
  seen[2] = largest;
  seen[3] = keyless;
  seen[4] = gaps;
  return count > 0 && p == end;
}

#define HEADER_BYTES 61
enum { CRC_AT = 17, ATTRIBUTES_AT = 21, COUNT_AT = 57, PLAIN = 0, LZ4 = 3 };

static uint32_t be32(const uint8_t *p) { return __builtin_bswap32(le32(p)); }

static int is_fine(State *state, const uint8_t *batch, size_t length, size_t limit) {
  int codec = batch[ATTRIBUTES_AT + 1] & 7;
  if (codec != PLAIN && codec != LZ4) return 0;
  if (crc32c(batch + ATTRIBUTES_AT, length - ATTRIBUTES_AT) != be32(batch + CRC_AT)) return 0;
  int32_t count = (int32_t)be32(batch + COUNT_AT);
  const uint8_t *records = batch + HEADER_BYTES, *end = batch + length;
  if (codec == PLAIN) return walk(records, end, count, state->seen);
  int64_t made = lz4_frame(state, records, end, limit);
  int is_whole = made >= 0 && walk(state->scratch, state->scratch + made, count, state->seen);
  if (state->room > KEPT_BYTES + SLACK) {
    free(state->scratch);
    state->scratch = NULL;
    state->room = 0;
  }
  return is_whole;
}

/** checkBatch(bytes, start, length, limit) returns whether the checksum and the records are valid. */
static napi_value check_batch(napi_env env, napi_callback_info info) {
  napi_value arg[4], result;
  size_t count = 4, size;
  void *bytes, *state;
  int64_t start, length, limit;
  int verdict = 0;
  napi_get_cb_info(env, info, &count, arg, NULL, &state);
  if (napi_get_buffer_info(env, arg[0], &bytes, &size) == napi_ok &&
      napi_get_value_int64(env, arg[1], &start) == napi_ok &&
      napi_get_value_int64(env, arg[2], &length) == napi_ok &&
      napi_get_value_int64(env, arg[3], &limit) == napi_ok && start >= 0 && length > HEADER_BYTES && limit >= 0 &&
      start <= (int64_t)size && length <= (int64_t)size - start) {
    verdict = is_fine(state, (uint8_t *)bytes + start, length, limit);
  }
  napi_get_boolean(env, verdict, &result);
  return result;
}

// ---- Sending file regions to sockets.

#define PIECE_BYTES (256u << 10)

/** Whether the piece is in the page cache, judging by its first and last byte. It uses a raw system
 * call, because older C libraries have no preadv2 function. */
static int is_cached(int file, off_t from, size_t length) {
  char byte;
  struct iovec one = {&byte, 1};
  return syscall(SYS_preadv2, file, &one, 1L, from, 0L, RWF_NOWAIT) == 1 &&
         syscall(SYS_preadv2, file, &one, 1L, from + length - 1, 0L, RWF_NOWAIT) == 1;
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
    is_read = !is_cached(file, from, piece);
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

static void release(napi_env env, void *state, void *hint) {
  (void)env;
  (void)hint;
  free(((State *)state)->scratch);
  free(state);
}

/** Exports nothing if the processor has no CRC instruction. */
NAPI_MODULE_INIT() {
  State *state = has_crc() ? calloc(1, sizeof *state) : NULL;
  void *memory;
  napi_value buffer, seen, function;
  if (state == NULL) return exports;
  prepare_crc();
  napi_set_instance_data(env, state, release, NULL);
  napi_create_arraybuffer(env, 5 * sizeof(double), &memory, &buffer);
  napi_create_typedarray(env, napi_float64_array, 5, buffer, 0, &seen);
  napi_create_reference(env, buffer, 1, &state->seen_ref);
  state->seen = memory;
  napi_set_named_property(env, exports, "seen", seen);
  napi_create_function(env, "checkBatch", NAPI_AUTO_LENGTH, check_batch, state, &function);
  napi_set_named_property(env, exports, "checkBatch", function);
  napi_create_function(env, "sendFile", NAPI_AUTO_LENGTH, send_file, NULL, &function);
  napi_set_named_property(env, exports, "sendFile", function);
  napi_create_function(env, "useReno", NAPI_AUTO_LENGTH, use_reno, NULL, &function);
  napi_set_named_property(env, exports, "useReno", function);
  return exports;
}
