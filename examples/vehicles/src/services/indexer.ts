// Indexes the topic `logs` in OpenSearch, as Logstash would.
import { Serdes } from 'samsa/streams'
import { consumeBatches } from '../../../lib/consumers.ts'
import { withFields } from '../../../lib/fields.ts'
import { handleExit } from '../../../lib/service.ts'
import { decode, kafkaOf } from '../kafka.ts'
import { log } from '../log.ts'
import { type LogLine, openSearch, toDocument } from '../logs.ts'

const FIELDS = {
  time: { type: 'date', format: 'epoch_millis' },
  position: { type: 'long' },
  service: { type: 'keyword' },
  level: { type: 'keyword' },
  message: { type: 'text', index: false },
  words: { type: 'text' },
}

const lineSerde = Serdes.json(
  withFields<LogLine>({ run: 'string', position: 'number', time: 'number', text: 'string' }),
)

interface BulkResult {
  items: { index: { _id: string; status: number; error?: { reason: string } } }[]
}

handleExit()
// After a restart, OpenSearch accepts requests before it has opened its index.
await openSearch('GET', '/_cluster/health?wait_for_status=yellow&timeout=60s')
const template = { settings: { number_of_replicas: 0 }, mappings: { properties: FIELDS } }
await openSearch('PUT', '/_index_template/logs', [{ index_patterns: ['logs'], template }])

await consumeBatches(kafkaOf(), 'indexer', ['logs'], async ({ messages }) => {
  const actions = (await decode(messages, lineSerde)).flatMap(([service, line]) => {
    const { id, document } = toDocument(service, line)
    return [{ index: { _id: id } }, document]
  })
  if (actions.length === 0) return
  // A bulk request returns 200 even if OpenSearch has rejected some of the documents.
  const { items } = await openSearch<BulkResult>('POST', '/logs/_bulk', actions)
  for (const { index } of items) {
    if (!index.error) continue
    const problem = `OpenSearch rejected ${index._id}: ${index.error.reason}`
    // A retry would not make the document valid.
    if (index.status === 400) log.warn(problem)
    else throw new Error(problem)
  }
})
console.log('The indexer is running')
