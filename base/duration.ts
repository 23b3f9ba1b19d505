// Parses ISO 8601 durations such as PT1H30M, which Apache Kafka reads with java.time.Duration.

/**
 * Returns the duration in milliseconds, or undefined if `text` does not have the form PnDTnHnMn.nS.
 * Each part is optional, but at least one must follow P, and T if present. Signs are not supported.
 */
export function durationMs(text: string): number | undefined {
  const match = /^P(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/i.exec(text)
  if (match === null || /[PT]$/i.test(text)) return undefined
  const [days, hours, minutes, seconds] = match.slice(1).map((part) => Number(part ?? 0))
  return (((days! * 24 + hours!) * 60 + minutes!) * 60 + seconds!) * 1000
}
