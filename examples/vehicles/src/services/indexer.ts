// Indexes the topic `logs` in OpenSearch, as Logstash would.
import { Serdes } from 'samsa/streams'
import { handleExit } from '../../../lib/service.ts'
import { consumeBatches, decode } from '../kafka.ts'
import { type LogLine, openSearch, toDocument } from '../logs.ts'

const FIELDS = {
  time: { type: 'date', format: 'epoch_millis' },
  position: { type: 'long' },
  service: { type: 'keyword' },
  level: { type: 'keyword' },
  message: { type: 'text', index: false },
  words: { type: 'text' },
}

interface BulkResult {
  items: { index: { _id: string; error?: { reason: string } } }[]
}

handleExit()
// After a restart, OpenSearch accepts requests before it has opened its index.
await openSearch('GET', '/_cluster/health?wait_for_status=yellow&timeout=60s')
const template = { settings: { number_of_replicas: 0 }, mappings: { properties: FIELDS } }
await openSearch('PUT', '/_index_template/logs', [{ index_patterns: ['logs'], template }])

await consumeBatches('indexer', ['logs'], async ({ messages }) => {
  const actions = (await decode(messages, Serdes.json<LogLine>())).flatMap(([service, line]) => {
    const { id, document } = toDocument(service, line)
    return [{ index: { _id: id } }, document]
  })
  if (actions.length === 0) return
  // A bulk request returns 200 even if OpenSearch has rejected some of the documents.
  const { items } = await openSearch<BulkResult>('POST', '/logs/_bulk', actions)
  for (const { index } of items) {
    if (index.error) throw new Error(`OpenSearch rejected ${index._id}: ${index.error.reason}`)
  }
})
console.log('The indexer is running')
