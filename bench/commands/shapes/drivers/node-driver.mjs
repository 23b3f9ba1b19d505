// Makes the calls of samsa/testing that fixtures.ts sends as lines. Usage: node-driver.mjs CHECKOUT
import path from 'node:path'
import { createInterface } from 'node:readline'
import { pathToFileURL } from 'node:url'

const { startKafka } = await import(pathToFileURL(path.join(process.argv[2], 'dist/testing.js')))
const WAIT = { timeoutMs: 120_000 }
const times = (count, item) => Array.from({ length: Number(count) }, (_, i) => item(i))
let kafka
let records

const STEPS = {
  async start(topics, partitions, brokers, extra, folder) {
    kafka = await startKafka({
      topics: Object.fromEntries(times(topics, (i) => [`topic-${i}`, Number(partitions)])),
      brokers: Number(brokers),
      ...{ registry: { schemaRegistry: true }, trace: { trace: folder }, seed: { seed: folder } }[
        extra
      ],
    })
  },
  stop: () => kafka.stop(),
  servers: () => kafka.bootstrapServers,
  registry: () => kafka.schemaRegistryUrl,
  settings: () => Object.keys(kafka.clientSettings()).length,
  texts(count, keyLength, valueLength, headers) {
    records = times(count, (i) => ({
      key: `${i}-`.padEnd(Number(keyLength), 'k'),
      value: 'v'.repeat(Number(valueLength)),
      headers: times(headers, (one) => [`h${one}`, 'v']),
    }))
  },
  rows(count, fields) {
    const row = (i) => Object.fromEntries(times(fields, (one) => [`field${one}`, i]))
    records = times(count, (i) => ({ key: `${i}-`, value: row(i) }))
  },
  produce: (topic) => kafka.produce(topic, records),
  async produceEach(topic) {
    for (const record of records) await kafka.produce(topic, record)
  },
  async produceToEach(count) {
    for (let i = 0; i < count; i++) await kafka.produce(`topic-${i}`, records)
  },
  records: async (topic) => (await kafka.records(topic)).length,
  json: async (topic) => (await kafka.records(topic)).map((one) => one.json()).length,
  decoded: async (topic) => (await kafka.records(topic)).map((one) => one.decoded()).length,
  waitForFirst: async (topic) => (await kafka.waitFor(topic, WAIT)).offset,
  waitForKey: async (topic, key) =>
    (await kafka.waitFor(topic, (record) => record.key.startsWith(key), WAIT)).offset,
  waitForCount: async (topic, count) =>
    (await kafka.waitFor(topic, { ...WAIT, count: Number(count) })).offset,
  timeOut: (topic) =>
    kafka
      .waitFor(topic, () => false, { timeoutMs: 1 })
      .catch((error) => (error.name === 'WaitTimeout' ? 1 : error)),
  async createTopics(count, partitions) {
    for (let i = 0; i < count; i++) await kafka.createTopic(`new-${i}`, Number(partitions))
  },
  declareCurrent: () => kafka.declareCurrentTopics({ keepRecords: true }).then(() => {}),
  saveState: () => kafka.saveState(),
  reset: () => kafka.reset(),
  lag: (group) => kafka.lag(group, WAIT),
  waitForGroup: (group) => kafka.waitForGroup(group, WAIT),
  waitForNoLag: (group) => kafka.waitForNoLag(group, WAIT),
  waitForAllGroups: () => kafka.waitForNoLag(WAIT),
  requests: () => kafka.requests('Produce').length,
  findings: () => kafka.findings().length,
  diagnostics: async () => (await kafka.diagnostics()).length,
  saveTrace: async () => (await kafka.trace.save()).length,
  faults(count) {
    for (let i = 0; i < count; i++)
      kafka.faults.add({ api: 'Produce', topic: `t${i}`, then: 'hang' })
    const { length } = kafka.faults.list()
    kafka.faults.clear()
    return length
  },
  hazards() {
    kafka.hazards.add('gaps')
    const { length } = kafka.hazards.list()
    kafka.hazards.clear()
    return length
  },
  advance: (ms) => kafka.clock.advance(Number(ms)),
  stopBroker: (id) => kafka.stopBroker(Number(id)),
  restartBroker: (id) => kafka.restartBroker(Number(id)),
  moveLeader: (topic, to) => kafka.moveLeader(topic, 0, Number(to)),
}

for await (const line of createInterface({ input: process.stdin })) {
  const [step, ...words] = line.split(' ')
  try {
    console.log(`ok ${(await STEPS[step](...words)) ?? ''}`)
  } catch (error) {
    console.log(`error ${JSON.stringify(error.message)}`)
  }
}
