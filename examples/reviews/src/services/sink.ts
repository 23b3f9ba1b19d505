// Service 4: writes the reviews and the statistics to the database. Each write is an upsert, so
// processing a record twice has no effect.
import { Pool } from 'pg'
import { type Serde, Serdes, StreamsBuilder } from 'samsa/streams'
import { required } from '../../../lib/dead-letters.ts'
import { handleExit, logWarning, runTopology } from '../../../lib/service.ts'
import { generationOf } from '../database/tables.ts'
import {
  checkFraud,
  checkTotals,
  courseSerde,
  type Review,
  reviewSerde,
  TOPICS,
} from '../review.ts'

/** The values by column name. */
type Row = Record<string, unknown>

handleExit()
const database = new Pool().on('error', (error) => logWarning(error.message))
const builder = new StreamsBuilder()

storeReviews(TOPICS.valid, await reviewSerde(TOPICS.valid), 'reviews', reviewRow)
storeReviews(TOPICS.fraud, Serdes.json(checkFraud), 'frauds', (review) => ({
  ...reviewRow(review),
  reason: review.reason,
}))
storeTotals(TOPICS.allTime, 'statistics_all_time')
storeTotals(TOPICS.recent, 'statistics_90_days')

// Committed offsets say what one set of tables contains. New tables therefore get a new group,
// which reads the topics from the beginning.
const applicationId = `postgresql-sink-${await generationOf(database)}`
await runTopology(builder.build(), applicationId, {
  processingGuarantee: 'at_least_once',
  // There is no `failedRecords`, because a database that is down must not cost valid records.
  unreadableRecords: { deadLetterTopic: TOPICS.unreadable },
})
console.log('The sink is running')

function reviewRow({ id, course, account, stars, text, writtenAt }: Review): Row {
  return { id, course, account, stars, body: text, written_at: new Date(writtenAt) }
}

/** `foreachAsync` commits the offset of a record only after the database has stored its row. */
function storeReviews<Value>(
  topic: string,
  value: Serde<Value>,
  table: string,
  toRow: (review: Value) => Row,
): void {
  builder
    .stream<Uint8Array, Value>(topic, {
      key: Serdes.bytes,
      value,
      // An error in the extractor makes a tombstone unreadable too.
      timestamp: (_key, review, timestamp) => required(review) && timestamp,
    })
    .foreachAsync((_key, review) => upsert(table, toRow(review)))
}

/** These topics are tables, so a tombstone deletes the row of its course. */
function storeTotals(topic: string, table: string): void {
  builder
    .stream(topic, { key: courseSerde, value: Serdes.json(checkTotals) })
    .foreachAsync(async (course, totals) => {
      if (totals === null) await database.query(`delete from ${table} where course = $1`, [course])
      else await upsert(table, { course, ...totals })
    })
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
