// Compares the rows in PostgreSQL with the generated reviews, and the statistics with what SQL computes from the raw
// reviews.
//   verify.js exact   Send 1,000 reviews, and require exact statistics
//   verify.js crash   Send 600 more and print "half" halfway through; duplicates are counted but allowed
import { Pool } from 'pg'
import { check, summary } from '../lib/checks.js'
import { generate, postAll } from './generator.js'
import { REGISTRY, SCHEMA } from './review.js'

const isCrash = process.argv[2] === 'crash'
const database = new Pool()
const url = process.env.API
const seed = isCrash ? 2 : 1
// These names would break SQL or HTML that was built from unescaped text.
const COURSES = ['Kafka for beginners', 'Streams in practice', 'SQL & "joins"', "Ann's <b>HTML</b>", 'Introducción a Kafka']
const all = generate(isCrash ? 600 : 1000, seed, COURSES)
const reviews = all.map(({ review }) => review)
const half = Math.ceil(reviews.length / 2)

await postAll(url, reviews.slice(0, half))
if (isCrash) console.log('half')
await postAll(url, reviews.slice(half))

const inOrder = (a, b) => (a < b ? -1 : 1)
/** Returns the rows of a query as strings. */
const rows = async (sql) => (await database.query({ text: sql, rowMode: 'array' })).rows.map(String)
const ids = (isFraud) =>
  all.filter((each) => each.isFraud === isFraud).map(({ review }) => review.id).toSorted(inOrder)
const idsIn = async (table) =>
  (await rows(`select id from ${table} where id like '${seed}-%'`)).toSorted(inOrder)
const SUMS = 'select course, count(*) as reviews, sum(stars) as stars from reviews'
const RECENT = "where written_at >= date_trunc('day', now() at time zone 'UTC') at time zone 'UTC' - interval '89 days'"
const raw = { all_time: `${SUMS} group by course`, '90_days': `${SUMS} ${RECENT} group by course` }
/**
 * Returns each course's [reviews, stars] in the statistics minus those in the raw table. A negative number means that
 * reviews are missing.
 */
const surplus = async (name) => {
  const sql = `select coalesce(s.reviews, 0) - r.reviews, coalesce(s.stars, 0) - r.stars
    from (${raw[name]}) r left join statistics_${name} s using (course) order by course`
  return (await rows(sql)).map((each) => each.split(',').map(Number))
}

await check('the reviews table contains exactly the valid reviews', () => idsIn('reviews'), ids(false))
await check('the frauds table contains exactly the fraudulent reviews', () => idsIn('frauds'), ids(true))
const learned = async () => Number(await rows(`select count(*) from frauds where id like '${seed}-%' and reason = 'reads like an ad'`))
await check('the model finds advertisements that the rules miss', learned, (count) => count >= 10)
for (const name of Object.keys(raw)) {
  const isRight = isCrash ? (each) => each >= 0 : (each) => each === 0
  const what = `statistics of ${name} ${isCrash ? 'miss nothing' : 'equal the raw reviews'}`
  const found = await check(what, () => surplus(name), (all) => all.length === 5 && all.flat().every(isRight))
  if (isCrash) console.log(`duplicates in ${name} after the crash: ${found.reduce((sum, [count]) => sum + count, 0)}`)
}

/** Tries to register the review schema with one additional field. */
const register = async (field) => {
  const schema = JSON.parse(SCHEMA)
  schema.fields.push(field)
  const body = JSON.stringify({ schema: JSON.stringify(schema) })
  const headers = { 'content-type': 'application/json' }
  const response = await fetch(`${REGISTRY}/subjects/reviews-value/versions`, { method: 'POST', headers, body })
  return { status: response.status, ...(await response.json()) }
}
const language = { name: 'language', type: 'string' }
if (isCrash) {
  const versions = async () => (await fetch(`${REGISTRY}/subjects/reviews-value/versions`)).json()
  await check('the registry has both versions of the schema', versions, [1, 2])
} else {
  const isRejected = ({ status, message }) => status === 409 && message.includes('Review.language')
  await check('a new field without a default gets 409', () => register(language), isRejected)
  await check('a new field with a default is accepted', () => register({ ...language, default: 'en' }), ({ status }) => status === 200)
}
summary()
await database.end()
