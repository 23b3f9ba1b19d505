// Checks that every log line of every program is in Kafka, and also in OpenSearch if it is running.
import { readdirSync, readFileSync } from 'node:fs'
import { check } from '../../lib/checks.js'
import { CLIENT_SECRET, readClient } from '../src/clients.ts'
import { call } from '../src/simulation/browser.ts'
import { checkNow, get, readRecords } from './tools.js'

const { LOG_DIRECTORY, CLIENTS_DIRECTORY, PASSWORD } = process.env

function printed() {
  const files = readdirSync(LOG_DIRECTORY).filter((file) => file.endsWith('.log'))
  const linesOf = (file) =>
    readFileSync(`${LOG_DIRECTORY}/${file}`, 'utf8')
      .split('\n')
      .slice(0, -1)
      .map((line) => line.trimEnd())
  return Object.fromEntries(files.map((file) => [file.slice(0, -'.log'.length), linesOf(file).filter(Boolean)]))
}

export async function checkLogs({ sam, olga }, canSearch) {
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
    (file) => readClient(`${CLIENTS_DIRECTORY}/${file}`)[CLIENT_SECRET],
  )
  // Every token starts with "eyJhbGci", the Base64 encoding of the start of its header.
  const hasSecret = (line) => [PASSWORD, 'eyJhbGci', ...secrets].some((secret) => line.includes(secret))
  await checkNow(
    'no log has a password, a secret or a token',
    before.flatMap(([, lines]) => lines).filter(hasSecret),
    [],
  )
  if (!canSearch) return

  // The programs keep logging, so each indexed count must be between the earlier and the current line count.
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
  await check('finds a line by its words', () => search({ words: 'olga car-51 off' }), ['olga set car-51 to off, 30 km/h'])
  await check('filters by service and level', () => search({ service: 'devices', level: 'warn', words: 'dan PATCH' }), [
    'rejected PATCH /devices/car-02 from dan: this request requires the role owner, but dan has the role driver',
  ])
  const denials = await search({ service: 'broker', words: 'support Denied WRITE' })
  await checkNow("finds the broker's authorization denials", denials, (lines) =>
    lines.some((line) => line.includes('Topic:LITERAL:alerts')),
  )
  await checkNow('special characters are not treated as query syntax', await search({ words: 'nothing") OR (*:* \\' }), [])
  await checkNow('an owner cannot search the logs', (await call(olga, 'GET /logs')).status, 403)
}
