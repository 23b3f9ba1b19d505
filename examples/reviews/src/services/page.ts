// Service 5: an ordinary web service that shows the data in the database. It does not use Kafka.
import { setTimeout as sleep } from 'node:timers/promises'
import { Pool } from 'pg'
import { handleExit, logWarning } from '../../../lib/service.ts'
import { servePage } from '../../../lib/web.ts'

const REFRESH_MS = 500
const QUERY = `select json_build_object(
  'valid', (select count(*) from reviews),
  'frauds', (select count(*) from frauds),
  'courses', (select coalesce(json_agg(c order by c.course), '[]') from (
    select a.course, a.reviews, a.average, r.reviews as "recentReviews", r.average as "recentAverage"
    from statistics_all_time a left join statistics_90_days r using (course)) c),
  'latest', (select coalesce(json_agg(f), '[]') from (
    select course, account, body, reason from frauds order by written_at desc, id desc limit 5) f)
) as state`

handleExit()
const database = new Pool().on('error', (error) => logWarning(error.message))
const read = async () => (await database.query<{ state: object }>(QUERY)).rows[0]!.state
const { MAP_URL: mapUrl, DATABASE_NAME: databaseName } = process.env

let state = await read()
let problem: string | undefined
await servePage({
  folder: new URL('../../public/', import.meta.url),
  state: () => ({ ...state, mapUrl, databaseName, problem }),
  allowsAnyHost: true,
  handle: async () => undefined,
})
console.log('The page is running')

for (;;) {
  await sleep(REFRESH_MS)
  try {
    state = await read()
    problem = undefined
  } catch (error) {
    const latest = `Cannot read the database: ${(error as Error).message}`
    if (latest !== problem) logWarning(latest)
    problem = latest
  }
}
