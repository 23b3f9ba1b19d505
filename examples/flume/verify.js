// Compares the files in HDFS with the messages that run.sh has sent so far.
//   verify.js files | leader | restart
import kafkajs from 'kafkajs'
import { check, summary } from '../lib/checks.js'
import { closedFiles, linesOf } from './hdfs.js'

const TOPIC = 'my-replicated-topic-SibinTest'
const brokers = process.env.KAFKA.split(',')
const admin = new kafkajs.Kafka({ brokers, logLevel: kafkajs.logLevel.NOTHING }).admin()
await admin.connect()

const messages = (first, last) => Array.from({ length: last - first + 1 }, (_, i) => `message ${first + i}`)
const contents = async () => Promise.all((await closedFiles()).map(linesOf))
const lines = async () => (await contents()).flat()
const committed = async () => {
  const [{ partitions }] = await admin.fetchOffsets({ groupId: 'flume', topics: [TOPIC] })
  return Number(partitions[0].offset)
}

const step = process.argv[2]
if (step === 'files') {
  await check('two files of ten messages', contents, [messages(1, 10), messages(11, 20)])
  // Swedes write dates as %Y-%m-%d. Midnight may have passed since the messages were sent.
  const days = [Date.now(), Date.now() - 300_000].map((time) => new Date(time).toLocaleDateString('sv'))
  const named = new RegExp(`^/KafkaFlumeDate/${TOPIC}/(${days.join('|')})/test-kf-events\\.\\d+$`)
  const areNamed = (paths) => paths.length > 0 && paths.every((path) => named.test(path))
  await check('directories of topic and day, and the prefix', closedFiles, areNamed)
  await check("the offset of Flume's group", committed, 20)
  const page = async () => (await fetch(`http://127.0.0.1:${process.env.HDFS_PAGE_PORT}/explorer.html`)).text()
  await check("the NameNode's page", page, (html) => html.includes('Browse Directory'))
} else if (step === 'leader') {
  // Flume delivers at least once: messages come again if their commit fails with the broker.
  await check('no message is missing under the new leader', async () => [...new Set(await lines())], messages(1, 30))
  await check("the offset of Flume's group", committed, 30)
} else {
  const since = (found) => found.slice(found.indexOf('message 31'))
  await check('what was sent while Flume was away', async () => since(await lines()), messages(31, 40))
  const firsts = async () => (await lines()).filter((line) => line === 'message 1').length
  await check('Flume has not begun again', firsts, 1)
}
await admin.disconnect()
summary()
