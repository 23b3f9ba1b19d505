// Tests the request versions that Apache Kafka 4.0 removed. The expected responses were recorded
// from a running Apache Kafka 3.9.2.
import { expect, test } from 'vitest'
import { apis, decode } from '../../../protocol/index.ts'
import { isRemovedVersion } from '../../../protocol/removed-versions.ts'
import RECORDED from '../../e2e/apache-kafka/releases/removed-3.9.2.json' with { type: 'json' }
import { apiNamed } from '../../e2e/kafka-responses/codec.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'

const { config, exchanges } = RECORDED

function send(harness: BrokerHarness, { api, version, request }) {
  const sent = harness.link().sendAny(apiNamed(api).key, version, Buffer.from(request, 'hex'))
  harness.settle()
  return sent.response
}

/** Paths and the wording of messages differ between brokers. */
function comparable({ api, version }, bytes: Buffer) {
  const mask = (name, value) => (/^(errorMessage|logDir)$/.test(name) ? Boolean(value) : value)
  return `${api} ${version} ${JSON.stringify(decode(apiNamed(api, version).response, version, bytes), mask)}`
}

test('the recording has every removed version', () => {
  const all = apis.flatMap((api) =>
    [0, 1, 2, 3]
      .filter((version) => isRemovedVersion(api, version))
      .map((version) => `${api.name} ${version}`),
  )
  expect(all).toHaveLength(20)
  expect(exchanges.map(({ api, version }) => `${api} ${version}`)).toEqual(
    expect.arrayContaining(all),
  )
})

test('samsa.like=3.9 responds as Apache Kafka 3.9.2 does', async () => {
  // The recording rolls segments by timestamps.
  const own = { 'samsa.like': '3.9', 'samsa.record.age': 'timestamp' }
  const set = Object.entries({ ...config, ...own }).map((pair) => pair.join('='))
  const harness = await BrokerHarness.start({ set })
  for (const exchange of exchanges) {
    const response = send(harness, exchange)
    // This request only makes the broker create the offsets topic.
    if (exchange.api === 'FindCoordinator') continue
    expect
      .soft(comparable(exchange, response))
      .toBe(comparable(exchange, Buffer.from(exchange.response, 'hex')))
  }
})

test.each([[[]], [['samsa.like=4.0']]])(
  'with %j, the connection is closed with a hint',
  async (set) => {
    const harness = await BrokerHarness.start({ set })
    expect(send(harness, exchanges[0])).toBeUndefined()
    expect(harness.lines.join('\n')).toMatch(/CreateTopics version 0 .* samsa.like=3.9 serves it/)
  },
)
