// Compares the files in HDFS with the messages that run.sh has sent so far.
//   verify.js files | leader | channel | restart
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
  await check('HDFS has two files of ten messages each', contents, [messages(1, 10), messages(11, 20)])
  // The Swedish locale formats dates as %Y-%m-%d. Accept two dates, in case midnight passed after the messages were
  // sent.
  const days = [Date.now(), Date.now() - 300_000].map((time) => new Date(time).toLocaleDateString('sv'))
  const named = new RegExp(`^/KafkaFlumeDate/${TOPIC}/(${days.join('|')})/test-kf-events\\.\\d+$`)
  const areNamed = (paths) => paths.length > 0 && paths.every((path) => named.test(path))
  await check('each path contains the topic, the date and the file prefix', closedFiles, areNamed)
  await check("Flume's group has committed all messages", committed, 20)
  const page = async () => (await fetch(`http://127.0.0.1:${process.env.HDFS_PAGE_PORT}/explorer.html`)).text()
  await check("the NameNode serves its web UI", page, (html) => html.includes('Browse Directory'))
} else if (step === 'leader') {
  // Flume delivers at least once, so messages are duplicated if the broker failure interrupts an offset commit.
  await check('no message is missing under the new leader', async () => [...new Set(await lines())], messages(1, 30))
  await check("Flume's group has committed all messages", committed, 30)
} else if (step === 'channel') {
  await check("Flume's group has committed messages that HDFS does not have", committed, 35)
} else {
  const since = (found) => found.slice(found.indexOf('message 31'))
  await check('the messages in the channel, and those sent while Flume was down, are stored', async () => since(await lines()), messages(31, 40))
  const firsts = async () => (await lines()).filter((line) => line === 'message 1').length
  await check('Flume did not restart from the beginning', firsts, 1)
}
await admin.disconnect()
summary()
