// Log aggregation: how the lines of a log file become records, and then documents in OpenSearch.
import { setting } from './settings.ts'

/** The most to read from a file at once. The JSON of these lines fits into one Kafka batch. */
export const MAX_CHUNK_BYTES = 32 * 1024
const TIMEOUT_MS = 90_000

/** A value of the topic `logs`. Its key is the name of the program. */
export interface LogLine {
  /** Identifies the run of the example, because each run starts new log files. */
  run: string
  /** The offset of the line in its file, in bytes. */
  position: number
  /** When the shipper read the line, in milliseconds. */
  time: number
  text: string
}

export interface LogEntry {
  time: number
  level: string
  message: string
}

/**
 * Splits a chunk of a file that starts at `start`. `end` is where the next chunk starts: an
 * incomplete last line is left for it, unless that line fills the whole chunk.
 */
export function splitLines(chunk: Buffer, start: number) {
  const length =
    chunk.lastIndexOf('\n') + 1 || (chunk.length === MAX_CHUNK_BYTES ? chunk.length : 0)
  const lines: Pick<LogLine, 'position' | 'text'>[] = []
  for (let at = 0; at < length;) {
    const next = chunk.indexOf('\n', at) + 1 || length
    const text = chunk.toString('utf8', at, next).trimEnd()
    if (text !== '') lines.push({ position: start + at, text })
    at = next
  }
  return { lines, end: start + length }
}

/** The ID depends only on where the line was, so a redelivered line is indexed once. */
export function toDocument(service: string, line: LogLine) {
  const entry = parseJsonLine(line.text) ?? {
    time: line.time,
    level: guessLevel(line.text),
    message: line.text,
  }
  return {
    // OpenSearch rejects a whole request if one of its IDs has more than 512 bytes.
    id: `${line.run}/${service}/${line.position}`.slice(-128),
    document: { service, position: line.position, ...entry, words: wordsOf(entry.message) },
  }
}

/** Replaces punctuation with spaces. OpenSearch would otherwise index "User:sam" as one word. */
export function wordsOf(text: string): string {
  return text.replaceAll(/[^\p{L}\p{N}]+/gu, ' ').trim()
}

/** Sends the objects to OpenSearch as lines of JSON, and returns its response. */
export async function openSearch<Result>(
  method: string,
  path: string,
  objects: readonly object[] = [],
): Promise<Result> {
  const response = await fetch(`${setting('OPENSEARCH_URL')}${path}`, {
    method,
    headers: { 'content-type': 'application/json' },
    body: objects.map((each) => `${JSON.stringify(each)}\n`).join('') || null,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  })
  if (response.ok) return (await response.json()) as Result
  const reason = (await response.text()).slice(0, 300)
  throw new Error(`OpenSearch responded with ${response.status}: ${reason}`)
}

/** Parses a line of log.ts. Returns undefined for other lines, and for a part of a long line. */
function parseJsonLine(text: string): LogEntry | undefined {
  if (!text.startsWith('{"time":')) return undefined
  try {
    const { time, level, message } = JSON.parse(text) as Record<string, unknown>
    if (!Number.isSafeInteger(time)) return undefined
    return { time: Number(time), level: String(level), message: String(message) }
  } catch {
    return undefined
  }
}

function guessLevel(text: string): string {
  if (/\b(ERROR|Error|lvl=error)\b/.test(text)) return 'error'
  return /\b(WARN|WARNING|lvl=warn)\b/.test(text) ? 'warn' : 'info'
}
