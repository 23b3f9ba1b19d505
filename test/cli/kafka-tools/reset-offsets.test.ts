// Tests --reset-offsets in the group tools. test/e2e/kafka-tools runs the same cases against Apache Kafka's
// tools.
import { afterAll, beforeAll, expect, test } from 'vitest'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { run, sayings } from './run-tool.ts'

let bench: BrokerHarness
/** Partition t-0 holds offsets 2 and 3, and group g has committed offset 1. */
beforeAll(async () => {
  bench = await BrokerHarness.start({ set: ['num.partitions=1'] })
  await run(bench, 'producer --topic t', { input: 'a\nb\nc\nd\n' })
  await run(bench, 'groups --reset-offsets --group g --topic t --to-offset 1 --execute')
  const file = { version: 1, partitions: [{ topic: 't', partition: 0, offset: 2 }] }
  await run(bench, 'delete-records --offset-json-file /file.json', { file })
})
afterAll(() => bench.stop())

const RESET = 'groups --reset-offsets --group g --dry-run --export'
const above = (requested: string) =>
  `WARN New offset (${requested}) is higher than latest offset for topic partition t-0. Value will be set to 4\n`
const below = (requested: string) =>
  `WARN New offset (${requested}) is lower than earliest offset for topic partition t-0. Value will be set to 2\n`

test.each([
  ['--topic t --to-offset 50', 4, above('50')],
  ['--topic t --to-offset 9223372036854775807', 4, above('9223372036854775807')],
  ['--topic t --to-offset 4', 4, ''],
  ['--topic t --shift-by -5', 2, below('-4')],
  ['--from-file /file.json', 2, below('0')],
  ['--topic t --to-current', 1, ''],
  ['--topic t --to-datetime 1960-01-01T00:00:00.000+02', 2, ''],
  ['--topic t --by-duration P100000DT0.0001S', 2, ''],
])('%s resets to offset %i', async (words, offset, error) => {
  expect(await sayings(bench, `${RESET} ${words}`, { text: 't, 0, 0\n' })).toEqual({
    out: `t,0,${offset}\n\n`,
    error,
  })
})

test.each([
  [
    '--topic t --to-datetime 2026-02-30T00:00:00.000',
    'Unparseable date: "2026-02-30T00:00:00.000Z"',
  ],
  ['--topic t --by-duration PT', 'Text cannot be parsed to a Duration'],
  ['--topic t:0,5,6 --to-latest', 'due to The partitions "t-5,t-6" do not exist'],
  ['--from-file /file.json', 'due to The partitions "t-7" do not exist'],
  [
    '--topic t --to-offset 1 --to-latest',
    `Option "[to-offset]" can't be used with option "[to-latest]"`,
  ],
  ['--topic t', "Option '[reset-offsets]' requires one of the following scenarios: "],
])('rejects %s', async (words, sentence) => {
  expect(await run(bench, `${RESET} ${words}`, { text: 't,7,0\n' })).toContain(sentence)
})

test('rejects a negative offset in the file', async () => {
  const printed = await run(bench, `${RESET} --from-file /file.json`, { text: 't,0,-1\n' })
  expect(printed).toContain('Invalid negative offset')
})

test('a share group reset also warns if no record is newer than the timestamp', async () => {
  const words =
    '--reset-offsets --group s --topic t --dry-run --to-datetime 2970-01-01T00:00:00.000'
  expect(await run(bench, `share-groups ${words}`)).toContain(
    '\nWarn: Partition 0 from topic t is empty. Falling back to latest known offset.\n',
  )
})

test('does not delete a topic as an internal topic of an unknown streams group', async () => {
  const words = '--group none --from-file /file.json --execute --delete-internal-topic t'
  await run(bench, `streams --reset-offsets ${words}`, { text: 't,0,3\n' })
  expect(await run(bench, 'topics --list --topic t')).toBe('t\n')
})

test.each(['"t","0","3"', 't,0,3,', 't,0,3,,\r\n,,,\r\n', '"g","t","0","3",', 'g,t, 0 , 3 \n \n'])(
  'reads the reset file %j',
  async (text) => {
    expect(await run(bench, `${RESET} --from-file /file.json`, { text })).toBe('t,0,3\n\n')
  },
)

test.each([
  ['t,0,3\nt,0,\n', "line 't,0'"],
  ['t,0,3\n\nx,g,t,0,3', "line 'x,g,t,0,3'"],
  ['t,0,3.5', "line 't,0,3.5'"],
  ['t,0,3\n"t,0,3', 'line 2'],
  [
    't,0,3\nparcles,0,0',
    'partition parcles-0 because metadata for topic `parcles` could not be found',
  ],
])('names the mistake in the reset file %j', async (text, place) => {
  expect(await run(bench, `${RESET} --from-file /file.json`, { text })).toContain(place)
})
