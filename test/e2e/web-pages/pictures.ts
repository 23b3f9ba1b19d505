// Regenerates the screenshots in docs/add-ons/console.md, using sample data for a shop. Needs a
// build and Chromium.
//
//   npx tsx test/e2e/web-pages/pictures.ts
import { mkdirSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka, logLevel } from 'kafkajs'
import { aclsOf, NEW_ACL } from '../../../src/addons/console/page/access/acl-form.ts'
import { call, register } from './scene.ts'
import { startBrowser, startWithConsole, Visitor } from './visitor.ts'

const PICTURES: readonly (readonly [name: string, path: string, colorScheme?: 'dark'])[] = [
  ['topics', '/topics'],
  ['search', "/topics/orders?q=value.amount > 450 %26%26 value.status == 'OPEN'", 'dark'],
  ['log', '/topics/clicks/log'],
  ['group', '/groups?group=billing'],
  ['clients', '/clients', 'dark'],
  ['settings', '/topics/payments/settings'],
  ['access', '/access'],
  ['schemas', '/topics/reviews?live=off&record=0:27', 'dark'],
  ['subject', '/schemas?subject=reviews-value&version=2&compare=1'],
]
const CUSTOMERS = ['Anna Schmidt', 'Li Wei', 'Fatima Alami', 'José García', 'Olena Kovalenko']
const STATES = ['OPEN', 'PAID', 'SHIPPED', 'CANCELLED']

mkdirSync('logs', { recursive: true })
const running = await startWithConsole(
  [
    'log.segment.bytes=1048576',
    'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users=User:ANONYMOUS',
  ]
    .flatMap((setting) => ['--set', setting])
    .concat('--schema-registry-port', '0'),
)
const clientOf = (clientId: string): Kafka =>
  new Kafka({ clientId, brokers: [running.bootstrap], logLevel: logLevel.NOTHING })
const kafka = clientOf('shop')
const admin = kafka.admin()
await admin.connect()
const compact = [{ name: 'cleanup.policy', value: 'compact' }]
const small = [{ name: 'max.message.bytes', value: '20000' }]
await admin.createTopics({
  topics: [
    { topic: 'orders', numPartitions: 3 },
    { topic: 'payments', numPartitions: 3, configEntries: small },
    { topic: 'clicks', numPartitions: 3 },
    { topic: 'customers', numPartitions: 1, configEntries: compact },
  ],
})
const producer = kafka.producer({ idempotent: true })
await producer.connect()
const now = Date.now()
for (let lot = 0; lot < 40; lot++) {
  const messages = Array.from({ length: 30 }, (_, i) => {
    const n = lot * 30 + i
    const at = now - (1200 - n) * 800
    const order = {
      orderId: `A-${10_000 + n}`,
      customer: CUSTOMERS[n % CUSTOMERS.length],
      amount: Math.round(Math.abs(Math.sin(n)) * 50_000) / 100,
      status: STATES[(n + 2) % STATES.length],
      items: [{ sku: `SKU-${n % 90}`, quantity: 1 + (n % 3) }],
    }
    const key = `customer-${n % CUSTOMERS.length}`
    return { partition: n % 3, key, value: JSON.stringify(order), timestamp: String(at) }
  })
  await producer.send({ topic: 'orders', messages })
  if (lot % 4 === 0) await producer.send({ topic: 'payments', messages })
  const clicks = messages.map(({ partition }) => ({
    partition,
    value: 'x'.repeat(4000 + 2000 * partition),
  }))
  await producer.send({ topic: 'clicks', messages: clicks })
  if (lot === 0) await producer.send({ topic: 'customers', messages: messages.slice(0, 5) })
}
const offsets = [310, 395, 250].map((offset, partition) => ({ partition, offset: `${offset}` }))
await admin.setOffsets({ groupId: 'billing', topic: 'orders', partitions: offsets })
await admin.setOffsets({ groupId: 'clicks-per-hour', topic: 'clicks', partitions: offsets })
await admin.setOffsets({ groupId: 'archive', topic: 'clicks', partitions: offsets.slice(0, 2) })

mkdirSync('docs/images/console', { recursive: true })
const browser = await startBrowser()
// This picture opens the guide, so take it before the navigation has a badge for client errors.
await takePicture('records', '/topics/orders?record=1:398')

// Cause client errors and connect a consumer, so that the Clients page has something to show.
const audit = clientOf('audit')
const [rejected, reader] = [
  audit.producer({ retry: { retries: 0 } }),
  audit.consumer({ groupId: 'audit' }),
]
await rejected.connect()
const large = { topic: 'payments', messages: [{ value: 'x'.repeat(30_000) }] }
await rejected.send(large).catch(() => undefined)
const copies = [{ topic: 'orders-copy', replicationFactor: 3 }]
await admin.createTopics({ topics: copies }).catch(() => undefined)
await reader.connect()
await reader.subscribe({ topic: 'orders' })
await reader.run({ eachMessage: async () => undefined })

const fields = Object.entries({ product: 'string', stars: 'int', author: 'string' })
const review = {
  type: 'record',
  name: 'shop.Review',
  fields: fields.map(([name, type]) => ({ name, type })),
}
const { registry } = await call(running, 'cluster', {})
await register(registry, 'reviews-value', { schema: JSON.stringify(review) })
await admin.createTopics({ topics: [{ topic: 'reviews' }] })
await call(running, 'produce', {
  topic: 'reviews',
  encoders: { key: { as: 'long' }, value: { as: 'registry', subject: 'reviews-value' } },
  records: Array.from({ length: 30 }, (_, n) => {
    const value = {
      product: `SKU-${(n * 7) % 90}`,
      stars: 1 + ((n * n) % 5),
      author: CUSTOMERS[n % 4],
    }
    const [key, text] = [`${4_711_000 + n}`, JSON.stringify(value)]
    return { key: { text: key }, value: { text }, headers: [], partition: 0, timestamp: null }
  }),
})

const author = { type: 'record', name: 'shop.Author', fields: [{ name: 'name', type: 'string' }] }
await register(registry, 'author', { schema: JSON.stringify(author) })
const reviewFields = [
  ...review.fields.with(1, { name: 'stars', type: 'long' }),
  { name: 'editor', type: ['null', 'shop.Author'], default: null },
]
await register(registry, 'reviews-value', {
  schema: JSON.stringify({ ...review, fields: reviewFields }),
  references: [{ name: 'shop.Author', subject: 'author', version: 1 }],
})

const acls = [
  { principal: 'billing', name: 'orders', second: 'billing' },
  { principal: 'shop', role: 'producer' as const, name: 'orders*' },
  { principal: 'intern', role: 'other' as const, name: 'payments', isDenied: true },
].flatMap((form) => aclsOf({ ...NEW_ACL, ...form }))
await call(running, 'createAcls', { acls })

for (const [name, path, colorScheme] of PICTURES) await takePicture(name, path, colorScheme)
// The overview's charts need a minute of traffic, which continues while the picture is taken.
let overview: Promise<void> | undefined
for (let second = 0; second < 90; second++) {
  if (second === 65) overview = takePicture('overview', '/overview')
  for (const [topic, most] of Object.entries({ clicks: 90, orders: 20, payments: 8 })) {
    const length = Math.ceil(most * (0.7 + 0.3 * Math.sin(second / 5)))
    await producer.send({ topic, messages: Array.from({ length }, () => ({ value: '{}' })) })
  }
  await call(running, 'overview', {})
  await sleep(1000)
}
await overview
await browser.close()
await Promise.all([producer, admin, rejected, reader].map((each) => each.disconnect()))
await running.stop()
process.exit(0)

async function takePicture(name: string, path: string, colorScheme = 'light'): Promise<void> {
  const viewport = {
    width: name === 'records' ? 1400 : 1160,
    height: name === 'overview' ? 620 : 560,
  }
  const visitor = await Visitor.arrive(browser, running.url, { viewport, colorScheme })
  await visitor.page.evaluate(`localStorage['decoders  reviews'] = '{"key":{"as":"long"}}'`)
  await visitor.open(path)
  await visitor.page.locator('.row, td, .standing, .setting, ins').first().waitFor()
  // Rates and charts need two samples. The overview already has them.
  if (name !== 'overview') await visitor.page.waitForTimeout(4000)
  await visitor.page.screenshot({ path: `docs/images/console/${name}.png` })
  await visitor.leave()
}
