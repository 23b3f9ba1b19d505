// A minimal HTTP client for InfluxDB, shared by the examples.
const url = process.env.INFLUX ?? 'http://localhost:8086'
export const DATABASE = process.env.INFLUX_DATABASE ?? 'demo'

export async function query(q, database = DATABASE) {
  const body = new URLSearchParams({ q })
  const response = await fetch(`${url}/query?db=${database}&epoch=ms`, { method: 'POST', body })
  const { results, error } = await response.json()
  const failure = error ?? results.find((each) => each.error)?.error
  if (failure !== undefined) throw new Error(`${failure}: ${q}`)
  // Convert each row to an object that also contains the tags of its series.
  return (results[0].series ?? []).flatMap(({ tags, columns, values }) =>
    values.map((row) => ({ ...tags, ...Object.fromEntries(columns.map((column, i) => [column, row[i]])) })),
  )
}

/** Writes lines in InfluxDB's line protocol, with timestamps in milliseconds. */
export async function write(lines) {
  const response = await fetch(`${url}/write?db=${DATABASE}&precision=ms`, { method: 'POST', body: lines.join('\n') })
  if (!response.ok) throw new Error(`InfluxDB responded with ${response.status}: ${await response.text()}`)
}

/** Escapes a name for the line protocol, in which commas, spaces and equals signs are delimiters. */
export const name = (text) => text.replaceAll(/[,= \\]/g, '\\$&')
