// Indexes the `logs` topic in OpenSearch, as Logstash would. A document's ID is the service name and the line's
// position in the log file, so a redelivered line is indexed only once.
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

/**
 * Parses a log line. The example's services log JSON. For other programs, the level is inferred from the text, and the
 * time is when the shipper read the line.
 */
function parse({ time, text }) {
  if (text.startsWith('{"time":')) {
    try {
      const own = JSON.parse(text)
      if (Number.isSafeInteger(own.time))
        return { time: own.time, level: String(own.level), message: String(own.message) }
    } catch {
      // A fragment of an overlong line is not valid JSON, so it is indexed as plain text.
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
  // A bulk request returns 200 even if OpenSearch rejected some of the documents, so check each item.
  const { items } = await openSearch('POST', '/logs/_bulk', ...actions)
  const rejected = items.find(({ index }) => index.error !== undefined)
  if (rejected !== undefined) throw new Error(`OpenSearch rejected ${rejected.index._id}: ${rejected.index.error.reason}`)
})
console.log('the indexer is running')
