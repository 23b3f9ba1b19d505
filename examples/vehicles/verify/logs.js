// Each line that a program has printed is in Kafka and, where it runs, in OpenSearch.
import { readdirSync, readFileSync } from 'node:fs'
import { check } from '../../lib/checks.js'
import { CLIENT_SECRET, readProperties } from '../shared/kafka.js'
import { call } from '../world/people.js'
import { checkNow, get, readRecords } from './tools.js'

const { LOG_DIRECTORY, CLIENTS_DIRECTORY, PASSWORD, SEARCH_URL } = process.env

function printed() {
  const files = readdirSync(LOG_DIRECTORY).filter((file) => file.endsWith('.log'))
  const linesOf = (file) =>
    readFileSync(`${LOG_DIRECTORY}/${file}`, 'utf8')
      .split('\n')
      .slice(0, -1)
      .map((line) => line.trimEnd())
  return Object.fromEntries(files.map((file) => [file.slice(0, -'.log'.length), linesOf(file).filter(Boolean)]))
}

export async function checkLogs({ sam, olga }) {
  const before = Object.entries(printed())
  await checkNow('all programs have a log', before.length, (count) => count >= 18)
  const incomplete = async () => {
    const shipped = new Set((await readRecords('logs')).map(({ key, value }) => `${key} ${JSON.parse(value).text}`))
    return before
      .flatMap(([service, lines]) => lines.map((line) => `${service} ${line}`))
      .filter((line) => !shipped.has(line))
  }
  await check('every line is in the topic', incomplete, [])

  const secrets = readdirSync(CLIENTS_DIRECTORY).map(
    (file) => readProperties(`${CLIENTS_DIRECTORY}/${file}`)[CLIENT_SECRET],
  )
  // Each token begins with the same letters.
  const isTelling = (line) => [PASSWORD, 'eyJhbGci', ...secrets].some((secret) => line.includes(secret))
  await checkNow(
    'no log has a password, a secret or a token',
    before.flatMap(([, lines]) => lines).filter(isTelling),
    [],
  )
  if (!SEARCH_URL) return

  // Programs go on printing, so a count lies between that of before and that of now.
  const wrongCounts = async () => {
    const { services } = await get(sam, '/logs')
    const now = printed()
    const isRight = ([service, { length }]) =>
      (services[service] ?? 0) >= length && (services[service] ?? 0) <= now[service].length
    return before.filter((each) => !isRight(each)).map(([service]) => service)
  }
  await check('OpenSearch has every line, once', wrongCounts, [])
  const search = async (fields) =>
    (await get(sam, `/logs?${new URLSearchParams(fields)}`)).lines.map(({ message }) => message)
  await check('a search by words', () => search({ words: 'olga car-51 off' }), ['olga has set car-51 to off, 30 km/h'])
  await check('by service and level', () => search({ service: 'devices', level: 'warn', words: 'dan PATCH' }), [
    'refused PATCH /devices/car-02 of dan: this needs the role owner, and dan is driver',
  ])
  const denials = await search({ service: 'broker', words: 'support Denied WRITE' })
  await checkNow("the broker's refusals are found", denials, (lines) =>
    lines.some((line) => line.includes('Topic:LITERAL:alerts')),
  )
  await checkNow('signs are no syntax', await search({ words: 'nothing") OR (*:* \\' }), [])
  await checkNow('an owner searches no logs', (await call(olga, 'GET /logs')).status, 403)
}
