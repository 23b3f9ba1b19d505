// Encodes and decodes the Kafka protocol in C: a growable writer, a bounds-checked reader, request
// headers, and a batch of one record. This file does no I/O.
#ifndef BENCH_WIRE_H
#define BENCH_WIRE_H

#include <stdlib.h>
#include <string.h>

#include "crc32c.h"

enum { PRODUCE = 0, FETCH = 1, METADATA = 3, API_VERSIONS = 18 };

typedef struct {
  uint8_t *at;
  size_t length, room;
} Bytes;

static inline void makeRoom(Bytes *bytes, size_t more) {
  if (bytes->length + more <= bytes->room) return;
  bytes->room = (bytes->length + more) * 2;
  bytes->at = realloc(bytes->at, bytes->room);
  if (bytes->at == NULL) abort();
}

static inline void putRaw(Bytes *bytes, const void *from, size_t length) {
  makeRoom(bytes, length);
  memcpy(bytes->at + bytes->length, from, length);
  bytes->length += length;
}

static inline void putBig(Bytes *bytes, uint64_t value, int width) {
  makeRoom(bytes, 8);
  for (int i = width - 1; i >= 0; i--) bytes->at[bytes->length++] = (uint8_t)(value >> (8 * i));
}

static inline void put8(Bytes *bytes, uint64_t value) { putBig(bytes, value, 1); }
static inline void put16(Bytes *bytes, uint64_t value) { putBig(bytes, value, 2); }
static inline void put32(Bytes *bytes, uint64_t value) { putBig(bytes, value, 4); }
static inline void put64(Bytes *bytes, uint64_t value) { putBig(bytes, value, 8); }

static inline void putUvarint(Bytes *bytes, uint64_t value) {
  for (; value > 0x7f; value >>= 7) put8(bytes, value | 0x80);
  put8(bytes, value);
}

static inline void putVarint(Bytes *bytes, int64_t value) {
  putUvarint(bytes, ((uint64_t)value << 1) ^ (uint64_t)(value >> 63));
}

/** The element count of an array, or the length of bytes: compact in flexible versions. */
static inline void putCount(Bytes *bytes, bool isFlexible, uint64_t count) {
  if (isFlexible) putUvarint(bytes, count + 1);
  else put32(bytes, count);
}

static inline void putString(Bytes *bytes, bool isFlexible, const char *text) {
  size_t length = strlen(text);
  if (isFlexible) putUvarint(bytes, length + 1);
  else put16(bytes, length);
  putRaw(bytes, text, length);
}

static inline void putNullString(Bytes *bytes, bool isFlexible) {
  if (isFlexible) put8(bytes, 0);
  else put16(bytes, 0xffff);
}

static inline void putTags(Bytes *bytes, bool isFlexible) {
  if (isFlexible) put8(bytes, 0);
}

static inline void setBig32(uint8_t *at, uint32_t value) {
  value = __builtin_bswap32(value);
  memcpy(at, &value, 4);
}

/** The position of the correlation id in a length-prefixed request frame. */
enum { CORRELATION_AT = 8 };

/** Starts a frame with a placeholder length, which `endFrame` sets, and the request header. */
static inline void startFrame(Bytes *bytes, int key, int version, bool isFlexible) {
  bytes->length = 0;
  put32(bytes, 0);
  put16(bytes, key);
  put16(bytes, version);
  put32(bytes, 0);
  putString(bytes, false, "bench");
  putTags(bytes, isFlexible);
}

static inline void endFrame(Bytes *bytes) { setBig32(bytes->at, bytes->length - 4); }

typedef struct {
  const uint8_t *at, *end;
  /** Set when a read went past the end of the input. */
  bool isShort;
} Reader;

static inline uint64_t getBig(Reader *reader, int width) {
  if (reader->end - reader->at < width) {
    reader->isShort = true;
    reader->at = reader->end;
    return 0;
  }
  uint64_t value = 0;
  for (int i = 0; i < width; i++) value = value << 8 | *reader->at++;
  return value;
}

static inline int8_t get8(Reader *reader) { return (int8_t)getBig(reader, 1); }
static inline int16_t get16(Reader *reader) { return (int16_t)getBig(reader, 2); }
static inline int32_t get32(Reader *reader) { return (int32_t)getBig(reader, 4); }
static inline int64_t get64(Reader *reader) { return (int64_t)getBig(reader, 8); }

static inline uint64_t getUvarint(Reader *reader) {
  uint64_t value = 0;
  for (int shift = 0; shift < 63; shift += 7) {
    uint64_t byte = getBig(reader, 1);
    value |= (byte & 0x7f) << shift;
    if ((byte & 0x80) == 0) return value;
  }
  reader->isShort = true;
  return 0;
}

/** Returns the next `length` bytes and advances. Sets `isShort` if there are not enough. */
static inline const uint8_t *getRaw(Reader *reader, int64_t length) {
  if (length < 0) return reader->at;
  if (reader->end - reader->at < length) {
    reader->isShort = true;
    reader->at = reader->end;
    return reader->at;
  }
  const uint8_t *from = reader->at;
  reader->at += length;
  return from;
}

/** Reads an array count or a byte length. -1 means null. */
static inline int64_t getCount(Reader *reader, bool isFlexible) {
  return isFlexible ? (int64_t)getUvarint(reader) - 1 : get32(reader);
}

static inline void skipString(Reader *reader, bool isFlexible) {
  getRaw(reader, isFlexible ? (int64_t)getUvarint(reader) - 1 : get16(reader));
}

static inline void skipTags(Reader *reader, bool isFlexible) {
  if (!isFlexible) return;
  for (uint64_t left = getUvarint(reader); left > 0 && !reader->isShort; left--) {
    getUvarint(reader);
    getRaw(reader, (int64_t)getUvarint(reader));
  }
}

/** Fills a value that is half random and half compressible, for a ratio of about 2:1. */
static inline void fillHalfRandom(uint8_t *at, size_t length, uint64_t *seed) {
  for (size_t i = 0; i < length / 2; i++) {
    *seed ^= *seed << 13;
    *seed ^= *seed >> 7;
    *seed ^= *seed << 17;
    at[i] = (uint8_t)(*seed >> 24);
  }
  memset(at + length / 2, 'x', length - length / 2);
}

/** A batch (magic 2) of one record: no key, a value of `size` bytes, no headers. */
static inline void putBatch(Bytes *bytes, size_t size, int64_t nowMs) {
  uint64_t seed = 0x9e3779b97f4a7c15u;
  Bytes record = {0};
  put8(&record, 0);
  putVarint(&record, 0);
  putVarint(&record, 0);
  putVarint(&record, -1);
  putVarint(&record, (int64_t)size);
  makeRoom(&record, size);
  fillHalfRandom(record.at + record.length, size, &seed);
  record.length += size;
  putVarint(&record, 0);
  put64(bytes, 0);
  size_t lengthAt = bytes->length;
  put32(bytes, 0);
  put32(bytes, (uint32_t)-1);
  put8(bytes, 2);
  size_t crcAt = bytes->length;
  put32(bytes, 0);
  put16(bytes, 0);
  put32(bytes, 0);
  put64(bytes, nowMs);
  put64(bytes, nowMs);
  put64(bytes, (uint64_t)-1);
  put16(bytes, 0xffff);
  put32(bytes, (uint32_t)-1);
  put32(bytes, 1);
  putVarint(bytes, (int64_t)record.length);
  putRaw(bytes, record.at, record.length);
  free(record.at);
  setBig32(bytes->at + lengthAt, bytes->length - lengthAt - 4);
  setBig32(bytes->at + crcAt, crc32c(bytes->at + crcAt + 4, bytes->length - crcAt - 4));
}

#endif
