// The console of a cluster of three nodes, with Avro records of another client.
import assert from 'node:assert/strict'
import path from 'node:path'
import { Kafka, logLevel } from 'kafkajs'
import { freePorts } from '../../../support/port.ts'
import { call, register, send } from '../scene.ts'
import type { Visitor } from '../visitor.ts'
import { audit, auditFully, shows } from './audit.ts'
import { submitsOnce } from './forms.ts'
import { keepsPlaceInAnyWindow } from './places.ts'
import { showsRows } from './tables.ts'
import type { Setting } from './tour.ts'

/** A controller listens 100 ports above its broker. */
const CLUSTER_PORTS = 103

/** The schemas and bytes are from the AvroSerializer of confluent-kafka 2.17.0 for Python. */
const SCHEMAS = {
  'payments-key': 'string',
  'payments-value': {
    type: 'record',
    name: 'Payment',
    namespace: 'shop',
    fields: [
      { name: 'id', type: 'long' },
      { name: 'payer', type: ['null', 'string'] },
      { name: 'method', type: { type: 'enum', name: 'Method', symbols: ['CARD', 'CASH'] } },
      { name: 'amount', type: { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 } },
      { name: 'tags', type: { type: 'array', items: 'string' } },
    ],
  },
}
const PAYMENT = {
  key: Buffer.from('000000000106616e6e', 'hex'),
  value: Buffer.from('0000000002828080808080802002085a6fc3ab020404e2020674656100', 'hex'),
}
const DECODED = /9007199254740993.*"Zoë".*"CASH".*12\.50?\b.*"tea"/

export async function clusterTour({ start, visit, scratch }: Setting): Promise<void> {
  const port = await freePorts(CLUSTER_PORTS)
  const directory = `--data-dir=${path.join(scratch, 'console-cluster')}`
  const ports = [`--port=${port}`, '--console-port=0', '--schema-registry-port=0']
  const run = await start('cluster', 'start', directory, ...ports)
  const registry = await run.printed(/Schema registry: (http:\S+)\s/)
  const visitor = await visit(await run.printed(/[Cc]onsole\b.*(http:\/\/localhost:\d+)/))
  const { page } = visitor
  await createTopic(visitor)
  for (const [subject, schema] of Object.entries(SCHEMAS))
    await register(registry, subject, { schema: JSON.stringify(schema) })
  const kafka = new Kafka({ brokers: [`localhost:${port}`], logLevel: logLevel.NOTHING })
  await send(
    kafka,
    'payments',
    [0, 1, 2].map((partition) => ({ ...PAYMENT, partition })),
  )
  await readPayments(visitor)

  for (const [view, content] of Object.entries({
    '/overview': /3 brokers/,
    '/nodes': new RegExp([0, 1, 2].map((n) => `localhost:${port + n}`).join('.*')),
    '/topics/payments/log': /Partition 0 .*node \d \(leader\).*Partition 2 /,
  })) {
    await visitor.open(view)
    await shows(page.getByRole('main'), content)
    await auditFully(page)
    await keepsPlaceInAnyWindow(page)
  }
  await changeAllNodes(visitor)
}

async function createTopic(visitor: Visitor): Promise<void> {
  const dialog = visitor.page.getByRole('dialog')
  await visitor.button('New topic')
  await dialog.getByLabel('Name', { exact: true }).fill('payments')
  await dialog.getByLabel('Partitions').fill('3')
  await dialog.getByLabel(/^Replica/).fill('3')
  await submitsOnce(dialog.getByRole('button', { name: 'Create' }), /createTopic$/)
  await visitor.page.getByText('0 records · 3 partitions').waitFor()
  const { partitions } = await call(visitor, 'topic', { topic: 'payments' })
  assert.deepEqual(
    partitions.map(({ replicas }) => replicas.length),
    [3, 3, 3],
  )
}

async function readPayments(visitor: Visitor): Promise<void> {
  const { page } = visitor
  const rows = ['0', '1', '2'].map((Partition) => ({ Partition, Key: /ann/, Value: DECODED }))
  await showsRows(page.getByRole('table', { name: 'Records' }), ...rows)
  await visitor.open('/topics/payments?record=1:0')
  await shows(page.getByRole('complementary', { name: 'Record' }), DECODED)
  await audit(page)
  await visitor.open(`/search?q=${encodeURIComponent("value.method == 'CASH'")}`)
  await shows(page.getByRole('main'), /3 records found/)
}

/** The form shows the value of one node, and changes the default of all three. */
async function changeAllNodes(visitor: Visitor): Promise<void> {
  const { page } = visitor
  const dialog = page.getByRole('dialog')
  await visitor.open('/nodes/2?q=log.retention.ms')
  await visitor.button('Edit log.retention.ms')
  await dialog.getByLabel('Value').fill('7200000')
  await submitsOnce(dialog.getByRole('button', { name: 'Save' }), /changeSetting$/)
  await dialog.waitFor({ state: 'detached' })
  await visitor.open('/nodes/3?q=log.retention.ms')
  await shows(page.getByRole('main'), /log\.retention\.ms ?all nodes 7200000/)
}
