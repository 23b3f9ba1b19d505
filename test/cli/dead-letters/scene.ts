// A broker with the topics `orders` and `dead`, and the means to fill and read them.
import { seededRandom } from '../../../base/random.ts'
// The commands load this on demand, during which virtual time would run out.
import '../../../src/addons/record-search/bundled-search.ts'
import { produce } from '../../../src/client/index.ts'
import { clientOf, passing, recordsOf } from '../../support/broker-client.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { createTopic } from '../../support/requests.ts'
import { launch } from '../run-client-command.ts'

const bytesOf = (content) => (content === null ? null : Buffer.from(content))
const textOf = (bytes) => (bytes === null ? null : Buffer.from(bytes).toString())

export function streamsHeaders(partition = 1, offset?, topic = 'orders') {
  return [
    ['__streams.errors.exception', 'Bad'],
    ['__streams.errors.message', 'The bank is down'],
    ['__streams.errors.topic', topic],
    ['__streams.errors.partition', String(partition)],
    ...(offset === undefined ? [] : [['__streams.errors.offset', String(offset)]]),
  ]
}

export async function sceneOf({ set = [] as string[], configs = {}, partitions = 2 } = {}) {
  const harness = await BrokerHarness.start({ set })
  createTopic(harness.link(), 'orders', { partitions, configs })
  const deadId = createTopic(harness.link(), 'dead', { partitions: 2 })
  const client = await clientOf(harness)
  const write = (topic, records) =>
    passing(
      harness,
      produce(
        client,
        topic,
        records.map(({ key = null, value = 'v', headers = [], partition = 0, timestamp }) => ({
          key: bytesOf(key),
          value: bytesOf(value),
          headers: headers.map(([name, content]) => ({ key: name, value: bytesOf(content) })),
          partition,
          ...(timestamp !== undefined && { timestamp }),
        })),
      ),
    )
  const read = async (topic = 'orders') =>
    (await passing(harness, recordsOf(client, topic))).map((record) => ({
      partition: record.partition,
      timestamp: record.timestamp,
      key: textOf(record.key),
      value: textOf(record.value),
      headers: record.headers.map(({ key, value }) => [key, textOf(value)]),
    }))
  let runs = 0
  const start = (words, more = {}) =>
    launch(harness, ['dead-letters', ...words], { random: seededRandom(++runs), ...more })
  return {
    harness,
    client,
    deadId,
    write,
    read,
    start,
    values: async (topic?) => (await read(topic)).map(({ value }) => value),
    sendBack: (...words) => start(['send-back', 'dead', ...words]).finished(),
    list: (...words) => start(['list', 'dead', ...words]).finished(),
    /** Writes records to orders-1, and a dead letter for each. */
    async fail(...values) {
      const [{ baseOffset }] = await write(
        'orders',
        values.map((value) => ({ key: value, value, partition: 1 })),
      )
      await write(
        'dead',
        values.map((value, i) => ({
          key: value,
          value,
          headers: streamsHeaders(1, baseOffset + i),
        })),
      )
    },
  }
}
