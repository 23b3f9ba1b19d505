// Compares the rows in PostgreSQL with the generated reviews, and the statistics with what SQL computes from the raw
// reviews. It does so after 1,000 reviews, and again after 600 more, during which two programs are killed.
import { Pool } from 'pg'
import { check, pageState } from '../../lib/checks.js'
import { conclude } from '../../lib/conclusion.js'
import { generate, post } from '../src/generator.ts'
import { SCHEMA } from '../src/review.ts'
import { DAYS } from '../src/statistics.ts'
import { startSystem } from '../src/system.ts'

// These names would break SQL or HTML that was built from unescaped text.
const COURSES = ['Kafka for beginners', 'Streams in practice', 'SQL & "joins"', "Ann's <b>HTML</b>", 'Introducción a Kafka']
const SUMS = 'select course, count(*) as reviews, sum(stars) as stars from reviews'
const TODAY = "date_trunc('day', now() at time zone 'UTC') at time zone 'UTC'"
const RAW = {
  all_time: `${SUMS} group by course`,
  '90_days': `${SUMS} where written_at >= ${TODAY} - interval '${(DAYS - 1) * 24} hours' group by course`,
}
const NEW_FIELD = { name: 'addedByVerification', type: 'string' }

export async function verify(workspace) {
  const { apiUrl, registryUrl, pageUrl, programs, startBroker } = await startSystem(workspace)
  const database = new Pool()

  const first = generate(1000, 1, COURSES)
  await postAll(apiUrl, first)
  await checkTables(database, first, 1)
  const isRejected = ({ status, message }) => status === 409 && message.includes(`Review.${NEW_FIELD.name}`)
  await check('a new field without a default gets 409', () => register(registryUrl, NEW_FIELD), isRejected)
  const optional = { ...NEW_FIELD, default: '' }
  await check('a new field with a default is accepted', () => register(registryUrl, optional), ({ status }) => status === 200)

  console.log('kill -9 while reviews arrive: statistics and broker')
  const second = generate(600, 2, COURSES)
  await postAll(apiUrl, second.slice(0, 300))
  // The last 50 reviews are sent again, as by a sender that got no response.
  const posting = postAll(apiUrl, second.slice(250))
  await Promise.all([programs.get('statistics').kill(), programs.get('broker').kill()])
  await startBroker()
  await workspace.startService('statistics')
  await posting
  await checkTables(database, second, 2)
  const versions = async () => (await fetch(`${registryUrl}/subjects/reviews-value/versions`)).json()
  await check('the registry has both versions of the schema', versions, [1, 2])

  const valid = [...first, ...second].filter(({ isFraud }) => !isFraud).length
  const totals = async () => {
    const { valid, courses } = await pageState(pageUrl)
    return [valid, courses.reduce((sum, { reviews }) => sum + reviews, 0)]
  }
  await check("the page's total and the sum of its courses count each valid review once", totals, [valid, valid])
  await database.end()
  await conclude(workspace, 14)
}

/** Posts the courses concurrently. Each course's reviews stay in order, because a copy must arrive after its original. */
async function postAll(apiUrl, generated) {
  const postCourse = async (course) => {
    for (const { review } of generated) if (review.course === course) await post(apiUrl, review, () => undefined)
  }
  await Promise.all(COURSES.map(postCourse))
}

async function checkTables(database, generated, seed) {
  const rows = async (sql) => (await database.query({ text: sql, rowMode: 'array' })).rows.map(String)
  const inOrder = (a, b) => (a < b ? -1 : 1)
  const ids = (isFraud) => generated.filter((each) => each.isFraud === isFraud).map(({ review }) => review.id).toSorted(inOrder)
  const idsIn = async (table) => (await rows(`select id from ${table} where id like '${seed}-%'`)).toSorted(inOrder)
  await check('the reviews table contains exactly the valid reviews', () => idsIn('reviews'), ids(false))
  await check('the frauds table contains exactly the fraudulent reviews', () => idsIn('frauds'), ids(true))
  const learned = async () => Number(await rows(`select count(*) from frauds where id like '${seed}-%' and reason = 'reads like an ad'`))
  await check('the model finds advertisements that the rules miss', learned, (count) => count >= 10)

  for (const [name, raw] of Object.entries(RAW)) {
    const differences = `select coalesce(s.reviews, 0) - r.reviews, coalesce(s.stars, 0) - r.stars
      from (${raw}) r left join statistics_${name} s using (course)`
    await check(`the statistics of ${name} equal the raw reviews`, () => rows(differences), COURSES.map(() => '0,0'))
  }
}

/** Tries to register the review schema with one more field. */
async function register(registryUrl, field) {
  const schema = JSON.parse(SCHEMA)
  schema.fields.push(field)
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ schema: JSON.stringify(schema) }) }
  const response = await fetch(`${registryUrl}/subjects/reviews-value/versions`, request)
  return { status: response.status, ...(await response.json()) }
}
