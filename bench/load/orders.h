// Generates a shop's orders as JSON, with repeated field names, words from a small vocabulary and
// random IDs, as in typical application events.
#include <stdio.h>
#include <stdlib.h>

enum { MAX_ORDER_BYTES = 1000 };

/** Writes one of 800 pronounceable words, and returns its end. */
static inline char *putWord(char *at) {
  uint32_t rest = (uint32_t)(lrand48() % 800 + 1) * 2654435761u;
  for (int syllables = 2 + (int)(rest % 3); syllables > 0; syllables--, rest /= 70) {
    *at++ = "bcdfghklmnprst"[rest % 14];
    *at++ = "aeiou"[rest / 14 % 5];
  }
  return at;
}

static inline char *putTwoWords(char *at) {
  at = putWord(at);
  *at++ = ' ';
  return putWord(at);
}

/** Writes at most MAX_ORDER_BYTES, and returns their number. */
static inline size_t fillOrder(char *start, int index) {
  static const char *const types[] = {"OrderCreated", "OrderPaid", "OrderShipped"};
  char *at = start;
  at += sprintf(at, "{\"id\":\"%08lx-%04lx-4%03lx-a%03lx-%04lx%08lx\",", lrand48(),
                lrand48() % 0x10000, lrand48() % 0x1000, lrand48() % 0x1000, lrand48() % 0x10000,
                lrand48());
  at += sprintf(at, "\"type\":\"%s\",\"time\":\"2026-03-02T10:%02d:%02d.%03ldZ\",",
                types[lrand48() % 3], index / 600 % 60, index / 10 % 60, lrand48() % 1000);
  at += sprintf(at, "\"customer\":{\"id\":%ld,\"name\":\"", lrand48() % 1000000);
  at = putWord(stpcpy(putTwoWords(at), "\",\"email\":\""));
  at = putWord(stpcpy(at, "@example.com\",\"city\":\""));
  at = stpcpy(at, "\"},\"currency\":\"EUR\",\"items\":[");
  for (long left = 1 + lrand48() % 5; left > 0; left--) {
    at = putTwoWords(at + sprintf(at, "{\"sku\":\"SKU-%04ld\",\"title\":\"", lrand48() % 5000));
    at += sprintf(at, "\",\"quantity\":%ld,\"price\":%.2f}%s", 1 + lrand48() % 4,
                  (double)(lrand48() % 20000) / 100, left > 1 ? "," : "]}");
  }
  return (size_t)(at - start);
}
