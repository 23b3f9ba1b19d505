// Starts the broker, the stream processor, the site and its simulated visitors.
//   --no-visitors   Count only what you do in the browser
import { parseArgs } from 'node:util'
import { Partitioners } from 'kafkajs'
import { KafkaStreams } from 'samsa/streams'
import { createClient } from '../../lib/client.ts'
import { deadLettersTo } from '../../lib/dead-letters.ts'
import { handleExit, startBroker, warn } from '../../lib/launcher.ts'
import { servePage } from '../../lib/web.ts'
import type { Track } from './events.ts'
import { createSite } from './site.ts'
import { readStatistics } from './statistics.ts'
import { buildTopology } from './topology.ts'
import { simulateVisitors } from './visitors.ts'

handleExit()
const { values: options } = parseArgs({ options: { 'no-visitors': { type: 'boolean' } } })

const { bootstrapServers, mapUrl } = await startBroker(new URL('../seed', import.meta.url))

const streams = new KafkaStreams(buildTopology(), {
  applicationId: 'activity',
  bootstrapServers,
  ...deadLettersTo('activity-unreadable'),
  warn,
})
const kafka = createClient(bootstrapServers, { clientId: 'site' })
const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
await Promise.all([streams.start(), producer.connect()])

const track: Track = async (topic, visitor, event) => {
  await producer.send({ topic, messages: [{ key: visitor, value: JSON.stringify(event) }] })
}

const pageUrl = await servePage({
  folder: new URL('../public/', import.meta.url),
  state: () => ({ mapUrl, ...readStatistics(streams, Date.now()) }),
  handle: createSite(track, warn),
})

console.log(`A website is tracking its visitors in Kafka, and counting what they do.

  Open     ${pageUrl}
  Map      ${mapUrl}
  Kafka    ${bootstrapServers}

Press Ctrl-C to stop.`)

if (!options['no-visitors']) await simulateVisitors(pageUrl)
