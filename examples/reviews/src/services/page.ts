// Service 5: an ordinary web service that shows the data in the database. It does not use Kafka,
// and passes a visitor's review on to the API.
import { setTimeout as sleep } from 'node:timers/promises'
import { Pool } from 'pg'
import { handleExit, logWarning } from '../../../lib/service.ts'
import { servePage, type WebRequest, type WebResponse } from '../../../lib/web.ts'

const REFRESH_MS = 500
const QUERY = `select json_build_object(
  'valid', (select count(*) from reviews),
  'frauds', (select count(*) from frauds),
  'courses', (select coalesce(json_agg(c order by c.course), '[]') from (
    select a.course, a.reviews, a.average, r.reviews as "recentReviews", r.average as "recentAverage"
    from statistics_all_time a left join statistics_90_days r using (course)) c),
  'latest', (select coalesce(json_agg(f), '[]') from (
    select course, account, body, reason from frauds order by arrival desc limit 5) f)
) as state`
/** The rating is null until the statistics count as many reviews as had arrived with this one. */
const VERDICT = `select reason, null::json as rating from frauds
    where md5(course) = md5($1) and md5(id) = md5($2)
  union all select null, (
    select row_to_json(s) from statistics_all_time s where s.course = $1 and s.reviews >= (
      select count(*) from reviews where course = $1 and arrival <= mine.arrival))
    from reviews mine where md5(course) = md5($1) and md5(id) = md5($2)`

handleExit()
const database = new Pool().on('error', (error) => logWarning(error.message))
const read = async () => (await database.query<{ state: object }>(QUERY)).rows[0]!.state
const { MAP_URL: mapUrl, DATABASE_NAME: databaseName } = process.env

let state = await read()
let problem: string | undefined
await servePage({
  folder: new URL('../../public/', import.meta.url),
  state: () => ({ ...state, mapUrl, databaseName, problem }),
  api: process.env['API'] ?? 'http://localhost:8081',
  handle: findVerdict,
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

/** Responds with null while the review is on its way. */
async function findVerdict({ url }: WebRequest): Promise<WebResponse | undefined> {
  if (url.pathname !== '/verdict') return undefined
  const review = ['course', 'id'].map((name) => url.searchParams.get(name))
  const { rows } = await database.query<object>(VERDICT, review)
  const headers = { 'content-type': 'application/json' }
  return { status: 200, headers, body: JSON.stringify(rows[0] ?? null) }
}
