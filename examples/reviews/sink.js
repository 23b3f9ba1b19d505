// Service 4: writes reviews and statistics to PostgreSQL. A row replaces that of the same key, so a batch that
// comes twice changes nothing.
import kafkajs from 'kafkajs'
import { Pool } from 'pg'
import { Serdes } from 'samsa/streams'
import { reviewsOf, TOPICS } from './review.js'

const REVIEW = ['id', 'course', 'account', 'stars', 'body', 'written_at']
const SUMS = ['course', 'reviews', 'stars']
const row = ({ id, course, account, stars, text, writtenAt }) =>
  [id, course, account, stars, text, new Date(writtenAt)]
const sums = ({ reviews, stars }, course) => [course, reviews, stars]
const TABLES = {
  [TOPICS.valid]: { table: 'reviews', columns: REVIEW, row, serde: await reviewsOf(TOPICS.valid) },
  [TOPICS.fraud]: {
    table: 'frauds',
    columns: [...REVIEW, 'reason'],
    row: (value) => [...row(value), value.reason],
  },
  [TOPICS.allTime]: { table: 'statistics_all_time', columns: SUMS, row: sums },
  [TOPICS.recent]: { table: 'statistics_90_days', columns: SUMS, row: sums },
}

const database = new Pool()
const brokers = [process.env.KAFKA ?? 'localhost:9092']
const retry = { maxRetryTime: 1000, restartOnFailure: async () => true }
const kafka = new kafkajs.Kafka({ brokers, retry, logLevel: kafkajs.logLevel.NOTHING })
const consumer = kafka.consumer({ groupId: 'postgresql-sink', sessionTimeout: 6000, maxWaitTimeInMs: 200, retry })
await consumer.connect()
await consumer.subscribe({ topics: Object.keys(TABLES), fromBeginning: true })
await consumer.run({
  eachBatch: async ({ batch, heartbeat }) => {
    const { table, columns, row: toRow, serde = Serdes.json() } = TABLES[batch.topic]
    // One statement cannot change a row twice: the last record of a key counts.
    const rows = new Map()
    for (const { key, value } of batch.messages) {
      // Fetches the record's schema if it is a new one.
      await serde.prepare?.(value)
      const cells = toRow(serde.deserialize(value), key.toString())
      rows.set(cells[0], cells)
    }
    const all = [...rows.values()]
    for (let at = 0; at < all.length; at += 1000) {
      const part = all.slice(at, at + 1000)
      const marks = part.map((_row, i) => columns.map((_column, j) => `$${i * columns.length + j + 1}`))
      const changes = columns.slice(1).map((column) => `${column} = excluded.${column}`)
      await database.query(
        `insert into ${table} (${columns.join()}) values ${marks.map((each) => `(${each.join()})`).join()}
          on conflict (${columns[0]}) do update set ${changes.join()}`,
        part.flat(),
      )
      await heartbeat()
    }
  },
})
console.log('the sink runs')
