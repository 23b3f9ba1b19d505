// A minimal HTTP client for InfluxDB 1.
const TIMEOUT_MS = 60_000

/** The columns of a row, and the tags of its series. */
export type InfluxRow = Record<string, string | number | null>

interface Series {
  tags?: Record<string, string>
  columns: string[]
  values?: (string | number | null)[][]
}

interface QueryResponse {
  error?: string
  results?: { error?: string; series?: Series[] }[]
}

export class Influx {
  readonly url: string
  readonly database: string

  constructor(url: string, database: string) {
    this.url = url
    this.database = database
  }

  /** Returns undefined if the launcher has not started InfluxDB. */
  static fromEnvironment(): Influx | undefined {
    const { INFLUX: url, INFLUX_DATABASE: database } = process.env
    return url && database ? new Influx(url, database) : undefined
  }

  /** Each `$name` in the query stands for one of the parameters. Times are in milliseconds. */
  async query(q: string, parameters: Record<string, string | number> = {}): Promise<InfluxRow[]> {
    const body = new URLSearchParams({ q, params: JSON.stringify(parameters) })
    const response = await this.#post('query', 'epoch=ms', body)
    const { error, results: [result] = [] } = (await response.json()) as QueryResponse
    const failure = error ?? result?.error
    if (failure !== undefined) throw new Error(`InfluxDB rejected a query: ${failure}: ${q}`)
    return (result?.series ?? []).flatMap(({ tags, columns, values = [] }) =>
      values.map((row) => ({
        ...tags,
        ...Object.fromEntries(columns.map((column, i) => [column, row[i] ?? null])),
      })),
    )
  }

  /** Writes points in the line protocol, with timestamps in milliseconds. */
  async write(lines: readonly string[]): Promise<void> {
    const response = await this.#post('write', 'precision=ms', lines.join('\n'))
    const text = await response.text()
    if (!response.ok) throw new Error(`InfluxDB responded with ${response.status}: ${text.trim()}`)
  }

  #post(route: string, options: string, body: string | URLSearchParams): Promise<Response> {
    const url = `${this.url}/${route}?db=${encodeURIComponent(this.database)}&${options}`
    return fetch(url, { method: 'POST', body, signal: AbortSignal.timeout(TIMEOUT_MS) })
  }
}

/**
 * Returns whether a write has failed for points that are too old or invalid. InfluxDB has then
 * stored the other points, and a retry would never succeed.
 */
export function isAboutPoints({ message }: Error): boolean {
  return /partial write|unable to parse/.test(message)
}

/**
 * Escapes a tag's value for the line protocol, which has no way to write a line break, or a
 * backslash before a separator.
 */
export function tag(text: string): string {
  return text.replaceAll(/[\r\n]|\\(?=[,= ]|$)/g, '?').replaceAll(/[,= ]/g, '\\$&')
}
