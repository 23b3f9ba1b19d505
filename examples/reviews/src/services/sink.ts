// Service 4: writes the reviews and the statistics to the database. Each write is an upsert, so
// processing a record twice has no effect.
import { Pool } from 'pg'
import { type Serde, Serdes, StreamsBuilder } from 'samsa/streams'
import { handleExit, logWarning, runTopology } from '../../../lib/service.ts'
import { generationOf } from '../database/tables.ts'
import { type FraudulentReview, type Review, reviewSerde, TOPICS, type Totals } from '../review.ts'

/** The values by column name. */
type Row = Record<string, unknown>

handleExit()
const database = new Pool().on('error', (error) => logWarning(error.message))
const builder = new StreamsBuilder()

store(TOPICS.valid, await reviewSerde(TOPICS.valid), 'reviews', reviewRow)
store(TOPICS.fraud, Serdes.json<FraudulentReview>(), 'frauds', (review) => ({
  ...reviewRow(review),
  reason: review.reason,
}))
store(TOPICS.allTime, Serdes.json<Totals>(), 'statistics_all_time', totalsRow)
store(TOPICS.recent, Serdes.json<Totals>(), 'statistics_90_days', totalsRow)

// Committed offsets say what one set of tables contains. New tables therefore get a new group,
// which reads the topics from the beginning.
const applicationId = `postgresql-sink-${await generationOf(database)}`
await runTopology(builder.build(), applicationId, { processingGuarantee: 'at_least_once' })
console.log('The sink is running')

function reviewRow({ id, course, account, stars, text, writtenAt }: Review): Row {
  return { id, course, account, stars, body: text, written_at: new Date(writtenAt) }
}

function totalsRow({ reviews, stars }: Totals, course: string): Row {
  return { course, reviews, stars }
}

/** `foreachAsync` commits the offset of a record only after the database has stored its row. */
function store<Value>(
  topic: string,
  value: Serde<Value>,
  table: string,
  toRow: (value: Value, course: string) => Row,
): void {
  builder
    .stream(topic, { key: Serdes.string, value })
    .foreachAsync((course, record) => upsert(table, toRow(record, course)))
}

/** Only names from this file become a part of the SQL text. The values are parameters. */
async function upsert(table: string, row: Row): Promise<void> {
  const columns = Object.keys(row)
  const placeholders = columns.map((_column, i) => `$${i + 1}`)
  const changes = columns.map((column) => `${column} = excluded.${column}`)
  // The key must match the table's unique index in schema.sql.
  const key = 'id' in row ? 'md5(course), md5(id)' : 'md5(course)'
  await database.query(
    `insert into ${table} (${columns.join()}) values (${placeholders.join()})
     on conflict (${key}) do update set ${changes.join()}`,
    Object.values(row),
  )
}
