// Service 5: an ordinary web service that shows the data in PostgreSQL. It does not use Kafka.
import { Pool } from 'pg'
import { servePage } from '../lib/page.js'

const database = new Pool()
const QUERY = `select json_build_object(
  'valid', (select count(*) from reviews),
  'frauds', (select count(*) from frauds),
  'courses', (select coalesce(json_agg(c order by c.course), '[]') from (
    select a.course, a.reviews, a.average, r.reviews as "recentReviews", r.average as "recentAverage"
    from statistics_all_time a left join statistics_90_days r using (course)) c),
  'latest', (select coalesce(json_agg(f), '[]') from (
    select course, account, body, reason from frauds order by written_at desc, id desc limit 5) f)
) as state`

const getState = async () => (await database.query(QUERY)).rows[0].state
await servePage(new URL('page.html', import.meta.url), getState, 500)
