// Service 4: writes reviews and statistics to PostgreSQL. Each write is an upsert, so processing a record twice has no
// effect.
import { Pool } from 'pg'
import { Serdes, StreamsBuilder } from 'samsa/streams'
import { runTopology } from '../lib/application.js'
import { reviewSerde, TOPICS } from './review.js'

const REVIEW = ['id', 'course', 'account', 'stars', 'body', 'written_at']
const SUMS = ['course', 'reviews', 'stars']
const row = ({ id, course, account, stars, text, writtenAt }) =>
  [id, course, account, stars, text, new Date(writtenAt)]
const sums = ({ reviews, stars }, course) => [course, reviews, stars]
const TABLES = {
  [TOPICS.valid]: { table: 'reviews', columns: REVIEW, row, serde: await reviewSerde(TOPICS.valid) },
  [TOPICS.fraud]: {
    table: 'frauds',
    columns: [...REVIEW, 'reason'],
    row: (value) => [...row(value), value.reason],
  },
  [TOPICS.allTime]: { table: 'statistics_all_time', columns: SUMS, row: sums },
  [TOPICS.recent]: { table: 'statistics_90_days', columns: SUMS, row: sums },
}

const database = new Pool()
const builder = new StreamsBuilder()
for (const [topic, { table, columns, row: toRow, serde = Serdes.json() }] of Object.entries(TABLES)) {
  const placeholders = columns.map((_column, i) => `$${i + 1}`)
  const changes = columns.slice(1).map((column) => `${column} = excluded.${column}`)
  const upsert = `insert into ${table} (${columns.join()}) values (${placeholders.join()})
    on conflict (${columns[0]}) do update set ${changes.join()}`
  builder
    .stream(topic, { key: Serdes.string, value: serde })
    .foreachAsync((course, value) => database.query(upsert, toRow(value, course)))
}

await runTopology(builder.build(), 'postgresql-sink', { processingGuarantee: 'at_least_once' })
