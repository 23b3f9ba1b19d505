// From the topic `logs` into OpenSearch, which is the job of Logstash. The id of a document is the place of its line
// in the file, so a line that comes twice is there once.
import { consumeBatches } from '../shared/kafka.js'
import { openSearch, wordsOf } from '../shared/opensearch.js'

const FIELDS = {
  time: { type: 'date', format: 'epoch_millis' },
  position: { type: 'long' },
  service: { type: 'keyword' },
  level: { type: 'keyword' },
  message: { type: 'text', index: false },
  words: { type: 'text' },
}

/** Our services print JSON. Of other programs the level is looked for in the text, and the time is the shipper's. */
function parse({ time, text }) {
  if (text.startsWith('{"time":')) {
    try {
      const own = JSON.parse(text)
      if (Number.isSafeInteger(own.time))
        return { time: own.time, level: String(own.level), message: String(own.message) }
    } catch {
      // A piece of a line that was too long stays text.
    }
  }
  const level = /\b(ERROR|Error|lvl=error)\b/.test(text)
    ? 'error'
    : /\b(WARN|WARNING|lvl=warn)\b/.test(text)
      ? 'warn'
      : 'info'
  return { time, level, message: text }
}

const template = { settings: { number_of_replicas: 0 }, mappings: { properties: FIELDS } }
await openSearch('PUT', '/_index_template/logs', { index_patterns: ['logs'], template })

await consumeBatches(['logs'], async ({ messages }) => {
  const actions = messages.flatMap(({ key, value }) => {
    const [service, line] = [String(key), JSON.parse(value)]
    const document = { service, position: line.position, ...parse(line) }
    return [{ index: { _id: `${service}/${line.position}` } }, { ...document, words: wordsOf(document.message) }]
  })
  // A bulk request is answered with 200 even where OpenSearch has refused some of its documents.
  const { items } = await openSearch('POST', '/logs/_bulk', ...actions)
  const refused = items.find(({ index }) => index.error !== undefined)
  if (refused !== undefined) throw new Error(`OpenSearch refuses ${refused.index._id}: ${refused.index.error.reason}`)
})
console.log('the indexer runs')
