// Reads the W3C Trace Context header, which OpenTelemetry adds to records.

/** Returns the trace ID in the value of a `traceparent` header, or undefined for any other text. */
export function traceIdOf(text: string): string | undefined {
  return /^[\da-f]{2}-(?!0{32})([\da-f]{32})-[\da-f]{16}-[\da-f]{2}(?:-|$)/i.exec(text.trim())?.[1]
}
