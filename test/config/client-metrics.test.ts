// test/e2e/kafka-responses/scenarios/32-configs.ts compares these rules with Apache Kafka's responses.
import { expect, test } from 'vitest'
import { validateClientMetricsConfigs, matchesClient } from '../../src/config/client-metrics.ts'

const faultOf = (values, name = 'all') =>
  validateClientMetricsConfigs(name, new Map(Object.entries(values)))

test.each([
  [{ 'interval.ms': '100' }],
  [{ metrics: '' }],
  [{ metrics: 'a,a' }],
  [{ metrics: 'org.apache.kafka.producer., org.apache.kafka.consumer.' }],
  [{ match: 'client_id=pay-.*, client_software_name = apache-kafka-java' }],
])('accepts %j', (values) => expect(faultOf(values)).toBeUndefined())

test.each([
  [{ interval: '1000' }, 'request', 'Unknown client metrics configuration: interval'],
  [{ constructor: '1' }, 'request', 'Unknown client metrics configuration: constructor'],
  [{ 'interval.ms': '99' }, 'request', 'from 100 to 3600000'],
  [{ 'interval.ms': 'soon' }, 'value', 'from 100 to 3600000'],
  [{ metrics: 'a,,b' }, 'value', 'without empty entries'],
  [{ match: 'client_id' }, 'value', 'Illegal client matching pattern: client_id'],
  [{ match: 'client_id=a=b' }, 'value', 'Illegal client matching pattern: client_id=a=b'],
  [{ match: 'client_id=(' }, 'value', 'Illegal client matching pattern: client_id=('],
  [{ match: 'client_id=(?x)a' }, 'value', 'client_id=(?x)a (the flag x is not supported)'],
  [{ match: 'colour=red' }, 'value', 'Illegal client matching pattern: colour=red'],
])('rejects %j', (values, kind, words) => {
  expect(faultOf(values)).toMatchObject({ kind, message: expect.stringContaining(words) })
})

test('rejects a subscription without a name', () => {
  expect(faultOf({}, '')).toMatchObject({ kind: 'request' })
})

const fits = (id, ...patterns) => matchesClient(patterns, { client_id: id } as never)

test('a pattern must match the whole value', () => {
  expect(['a', 'b', 'ab'].map((id) => fits(id, 'client_id = a|b'))).toEqual([true, true, false])
})

test('patterns use Java regular expression syntax', () => {
  expect(faultOf({ match: 'client_id=(?i)pay-\\p{Alnum}+' })).toBeUndefined()
  expect(fits('PAY-7', 'client_id=(?i)pay-\\p{Alnum}+')).toBe(true)
})

test('the last of two patterns for the same property wins', () => {
  expect(['a', 'b'].map((id) => fits(id, 'client_id=a', 'client_id=b'))).toEqual([false, true])
})

test('a match that would take too long counts as no match', () => {
  expect(fits('a'.repeat(100), 'client_id=(a+)+b')).toBe(false)
})
