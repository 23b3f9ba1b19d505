// `samsa produce --format` checks a file before it sends a record, and skips the bad rows of a pipe.
import { beforeEach, expect, test } from 'vitest'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { createTopic } from '../../support/requests.ts'
import { launch, run } from '../run-client-command.ts'

let harness: BrokerHarness

beforeEach(async () => {
  harness = await BrokerHarness.start()
  createTopic(harness.link(), 't')
})

function runWithFile(line: string, content: string | Buffer) {
  const input = async function* () {
    yield Buffer.from(content)
  }
  return launch(harness, line, { input, inputFile: input }).finished()
}

const stored = async () => (await run(harness, 'consume t --from-beginning')).out

sampledTest(3).each([
  ['', Buffer.from('id,name\n1,Ann\n2,Ren\xe9\n', 'latin1'), '--encoding windows-1252'],
  [' --numbers n', 'id\tn\na\t1.250\nb\t12,5\n', '--decimal ,'],
  [' --timestamp-field n', 'id,n\na,1/1/2020\nb,1/2/2020\n', '--date-order mdy'],
])('sends each row once if the advice is followed (%#)', async (options, content, advice) => {
  await run(harness, 'topics alter t --config retention.ms=-1')
  const command = `produce t --format table${options}`
  const { code, error } = await runWithFile(command, content)
  expect(code).toBe(1)
  expect(error.replaceAll("'", '')).toMatch(new RegExp(`^Nothing was sent.*pass: ${advice}`))
  expect(await runWithFile(`${command} ${advice}`, content)).toMatchObject({
    code: 0,
    error: expect.stringMatching(/^2 records sent to t, with the columns "id", "n\w*"\n$/),
  })
  expect((await stored()).trim().split('\n')).toHaveLength(2)
})

sampledTest(4).each([
  ['cleanup.policy=compact', '--key-field id', ',now', 'A compacted topic needs keys'],
  ['max.message.bytes=200', '--key-field id', `${'x'.repeat(99)},now`, 'max.message.bytes'],
  ['retention.ms=-1', '--timestamp-field at', 'b,2200-01-01', 'too far in the future'],
  ['retention.ms=-1', '--key-field id', 'b,now,3', 'pipe the file'],
])('with %s, sends nothing if a later row would fail', async (config, options, row, cause) => {
  await run(harness, `topics alter t --config ${config}`)
  const { error } = await runWithFile(`produce t --format table ${options}`, `id,at\na,now\n${row}`)
  expect(error).toMatch(new RegExp(`^Nothing was sent. Line 3: .*${cause}`, 's'))
  expect(await stored()).toBe('')
})

fullTest('reports skipped rows once, and the progress of a long check', async () => {
  const input = async function* () {
    yield Buffer.from(`Title\na,b\n${'x,1\n'.repeat(20_000)}`)
    harness.clock.advance(2000)
    yield Buffer.from('y,1\nTotal,20001\n')
  }
  const command = launch(harness, 'produce t --format table --extra-rows skip', {
    input,
    inputFile: input,
  })
  expect((await command.finished()).error.split('\n')).toEqual([
    'samsa: line 1: Skipping "Title" as a title above line 2.',
    '20000 records checked so far',
    'samsa: line 20004: Skipping "Total" as a row of totals.',
    '20001 records sent to t, with the columns "a", "b"',
    '',
  ])
})

test('rejects a file with a row of totals, and reports that row from a pipe', async () => {
  const content = 'outcome,n\nerrors,2\nsuccesses,8\ntotal,10\n'
  const advice = /--extra-rows skip\nOr pass: --extra-rows load/
  const fromFile = await runWithFile('produce t --format table', content)
  expect(fromFile).toMatchObject({ code: 1, error: expect.stringMatching(advice) })
  expect(await stored()).toBe('')
  const fromPipe = await run(harness, 'produce t --format table', content)
  expect(fromPipe).toMatchObject({ code: 1, error: expect.stringMatching(advice) })
  expect(fromPipe.error).toContain('2 records sent')
})

test('says for a pipe that following the advice would repeat records', async () => {
  const { error } = await run(harness, 'produce t --format table --numbers n', 'a;n\nx;1\ny;1,5\n')
  expect(error).toMatch(/--decimal.*\n1 record sent.*would send them again/)
})

test('rejects a line of --json with too many values before parsing it', async () => {
  const input = `{"value":[${'{},'.repeat(1_100_000)} not JSON\n{"value":1}`
  expect((await run(harness, 'produce t --json', input)).error).toMatch(
    /over 1100000 values.*\n1 record sent/,
  )
})

sampledTest(2).each(['t', 'missing'])(
  'sends nothing to %s if a later record has no partition there',
  async (topic) => {
    const command = `produce ${topic} --format records`
    const content = 'value,partition\na,0\nb,7\n'
    expect((await runWithFile(command, content)).error).toMatch(
      /^Nothing was sent. Line 3: .*--partition auto/,
    )
    expect((await runWithFile(`${command} --partition auto`, content)).code).toBe(0)
  },
)
