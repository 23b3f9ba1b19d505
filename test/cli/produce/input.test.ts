// Tests what `samsa produce` and `samsa consume` do with hostile, huge or misdeclared text.
import { gzipSync } from 'node:zlib'
import { beforeEach, expect, test, vi } from 'vitest'
import {
  consoleConsumer,
  consoleConsumerTool,
} from '../../../src/cli/kafka-tools/console-consumer.ts'
import { parseToolOptions } from '../../../src/cli/kafka-tools/options.ts'
import { AVRO_FILES } from '../../addons/seed/avro-files.ts'
import { passing } from '../../support/broker-client.ts'
import { transactions } from '../../../src/cli/transactions/command.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { sampledTest } from '../../support/full-test.ts'
import { createTopic } from '../../support/requests.ts'
import { TxnProducer } from '../../support/txn-producer.ts'
import { fakeContext } from '../fake-context.ts'
import { launch, run } from '../run-client-command.ts'

let harness: BrokerHarness

beforeEach(async () => {
  harness = await BrokerHarness.start()
  createTopic(harness.link(), 't')
})

test('consume escapes control characters on a terminal, but not in a pipe', async () => {
  const line = '\x1b]0;title\x07:\x1b[2J\u009b\té\n'
  await run(harness, 'produce t -k :', line)
  const shown = async (options: string, isOutputTerminal: boolean) => {
    const command = `consume t --from-beginning ${options}`
    return (await launch(harness, command, { isOutputTerminal }).finished()).out
  }
  expect(await shown('-k :', false)).toBe(line)
  expect(await shown('-k :', true)).toBe('\\u001b]0;title\\u0007:\\u001b[2J\\u009b\té\n')
  expect(await shown('--json', true)).toContain('"value":"\\u001b[2J\\u009b\\té"')
})

test('other commands escape what clients have chosen on a terminal', async () => {
  await run(harness, 'produce t', '\x1b[2J')
  const producer = new TxnProducer(harness.link(), '\x1b[2J')
  producer.findCoordinator()
  producer.init()
  const context = fakeContext({
    network: async () => harness.network,
    clock: harness.clock,
    isOutputTerminal: true,
  })
  await harness.settled(transactions(context, ['--all']))
  const words =
    '--bootstrap-server localhost:9092 --topic t --partition 0 --offset 0 --max-messages 1'
  await passing(
    harness,
    consoleConsumer(context, parseToolOptions(consoleConsumerTool, words.split(' '))),
  )
  expect(context.printed.out.match(/\\u001b\[2J/g)).toHaveLength(2)
})

test('produce escapes control characters in its errors', async () => {
  const { error } = await run(harness, 'produce t --json', '\x1b[2J\n{"value":1,"\u009b":1}')
  expect(error).toMatch(/\\u001b\[2J.*\n.*\\u009b/)
  expect(error).not.toContain('\x1b')
})

test('produce stops reading as soon as a line passes the limit', async () => {
  let chunks = 0
  const input = async function* () {
    yield Buffer.from('first\n')
    for (const chunk = Buffer.alloc(1_000_000, 'x'); ++chunks < 300;) yield chunk
  }
  const { code, error } = await launch(harness, 'produce t', { input }).finished()
  expect([code, chunks]).toEqual([1, 101])
  expect(error).toMatch(/^1 record sent to t\nLine 2 is longer than the limit of 100 MB/)
})

test('produce rejects deep nesting and sends the other lines', async () => {
  const deep = '['.repeat(100_000) + ']'.repeat(100_000)
  const { error } = await run(
    harness,
    'produce t --json',
    `{"value":1,"headers":${deep}}\n{"value":1}`,
  )
  expect(error).toMatch(/line 1 was not sent: .*more than 1000 levels.*\n1 record sent/)
})

test('produce warns if no line contains the key separator', async () => {
  const { error } = await run(harness, 'produce t -k t', 'a\tb\n')
  expect(error).toMatch(/No line contains the key separator.*-k tab/s)
  expect((await run(harness, 'produce t -k :', 'a\nb:c\n')).error).toBe('2 records sent to t\n')
  expect((await run(harness, 'produce t -k :', '')).error).toBe('0 records sent to t\n')
})

test('produce warns about a date that is read as milliseconds', async () => {
  const { error } = await run(harness, 'produce t --json', '{"value":1,"timestamp":20261224}')
  expect(error).toContain('line 1: The timestamp 20261224 looks like a date')
})

test('produce reads a table, and reports a bad row without losing the others', async () => {
  const csv = 'id;n\n007;1\n"a\nb";x\n8;3\n'
  const { code, error } = await run(
    harness,
    'produce t --format table --key-field id --numbers n',
    csv,
  )
  expect(code).toBe(1)
  expect(error).toMatch(/^samsa: line 3 was not sent: .* is not a number.\n2 records sent/)
  const { out } = await run(harness, 'consume t --from-beginning -k =')
  expect(out).toBe('007={"id":"007","n":1}\n8={"id":"8","n":3}\n')
})

sampledTest(3).each([
  ['--json', '{"id":1}', 'pass: --format values (without --json)'],
  ['--json', '{\n"value": 1\n}', 'Pass --format records instead of --json'],
  ['--json', '[{"value": 1},\n{"value": 2}]', 'Pass --format records instead of --json'],
  ['-k :', Buffer.from(AVRO_FILES.null, 'base64'), /^0 records sent.*Pass --format avro/s],
  ['orders.csv', '', "reads standard input, as in 'samsa produce t < orders.csv'"],
  [
    '--format lines',
    Buffer.from('a\n\xe9', 'latin1'),
    /1 record sent.*from line 2 on.*--encoding windows-1252/s,
  ],
  ['--key-field id', '', '--key-field requires --format'],
  ['--format values -k :', '', '--key-separator: This option requires the format lines.'],
  ['--partitioner md5', '', 'expected one of murmur2, crc32, fnv1a'],
])('produce %s names the option to use', async (options, input, message) => {
  expect((await run(harness, `produce t ${options}`, input)).error).toMatch(message)
})

test.each([
  ['redpanda-console', { partitionID: 0, offset: 0, timestamp: 1, value: { payload: 'a' } }],
  ['kaf', { topic: 't', partition: 0, offset: 0, timestamp: '2020-01-01T00:00:00Z', payload: 'a' }],
  ['kafka-ui', { Partition: 0, Offset: 0, Timestamp: '2020-01-01T00:00:00Z', Value: 'a' }],
])('produce --json recognizes an export of %s', async (format, item) => {
  for (const input of [JSON.stringify(item), JSON.stringify([item, item])]) {
    expect((await run(harness, 'produce t --json', input)).error).toContain(`--format ${format} `)
    expect((await run(harness, `produce t --format ${format}`, input)).code).toBe(0)
  }
})

test("consume --format has kcat's placeholders", async () => {
  const json =
    '{"key":"k","value":"é","timestamp":5,"headers":{"a":1,"b":null}}\n{"value":null,"timestamp":6}'
  await run(harness, 'produce t --json', json)
  const { out } = await run(
    harness,
    'consume t --offset 0 --format %t/%p/%o@%T\\t%k(%K)=%s(%S)[%h]%%\\x21\\n',
  )
  expect(out).toBe('t/0/0@5\tk(1)=é(2)[a=1,b=NULL]%!\nt/0/1@6\t(-1)=(-1)[]%!\n')
  expect((await run(harness, 'consume t --format %v')).error).toMatch(
    /Unknown placeholder '%v'.* %s \(value\)/,
  )
})

test('produce --partitioner selects the hash', async () => {
  createTopic(harness.link(), 'p', { partitions: 7 })
  await run(harness, 'produce p -k : --partitioner crc32', '123456789:x')
  // The standard check value of CRC-32.
  expect((await run(harness, 'consume p --offset 0 --format %p')).out).toBe(`${0xcbf43926 % 7}`)
})

test.each(['tab', '\\t'])('-k %s means a tab in produce and consume', async (name) => {
  await run(harness, `produce t -k ${name}`, 'k1\tstable\n')
  expect((await run(harness, 'consume t --from-beginning -k =')).out).toBe('k1=stable\n')
  expect((await run(harness, `consume t --from-beginning -k ${name}`)).out).toBe('k1\tstable\n')
})

test.each([
  ['gzip', gzipSync('a\n')],
  ['zstd', Buffer.from('28b52ffd0458', 'hex')],
  ['ZIP', Buffer.from('PK\x03\x04')],
  ['Parquet', Buffer.from('PAR1\x15\x04')],
])('produce recognizes %s input', async (name, bytes) => {
  const error = expect.stringContaining(name)
  expect(await run(harness, 'produce t', bytes)).toMatchObject({ code: 2, error })
  expect(await run(harness, 'produce t --format lines', bytes)).toMatchObject({ code: 1, error })
})

test.each([
  ['--json', '1969-12-31T10:00:00Z'],
  ['--format records', '-9000w'],
])('produce %s does not move the time %s to 1970', async (option, timestamp) => {
  const { error } = await run(
    harness,
    `produce t ${option}`,
    JSON.stringify({ value: 1, timestamp }),
  )
  expect(error).toMatch(/before 1970.*\n0 records sent/)
})

sampledTest(3).each([
  ['t', 600_000, 'exceeds'],
  ['t', 1_100_000, 'over 1100000 values'],
  ['missing', 1_100_000, 'over 1100000 values'],
])(
  'produce names the inner array of a large item, and continues (%#)',
  async (topic, count, reason) => {
    const input = `{"data":[${'1,'.repeat(count)}1]}\n{}`
    const { error } = await run(harness, `produce ${topic} --format values`, input)
    expect(error).toMatch(new RegExp(`${reason}.*inner array "data".*\n1 record sent`))
  },
)

test.each([
  ['{"type":"FeatureCollection","features":[{"id":1}]}', /is missing.*inner array "features"/],
  ['{"result":{"data":[{"id":1}]}}', /is missing.*inner array "result.data"/],
  ['{"tags":["a","b","c"]}', /The item has "tags"\.?\n/],
])('produce explains the missing key field of %s', async (input, message) => {
  const { error } = await run(harness, 'produce t --format values --key-field id', input)
  expect(error).toMatch(message)
})

test('produce counts one record and one line in the singular', async () => {
  const input = async function* () {
    harness.clock.advance(5000)
    yield Buffer.from(`{}\n${'{x}\n'.repeat(11)}`)
  }
  const { error } = await launch(harness, 'produce t --format values', { input }).finished()
  expect(error).toContain('1 record sent so far\n1 more line was rejected')
})

function elapse(ms: number) {
  const { clock } = harness
  return passing(harness, new Promise<void>((resolve) => clock.at(clock.monotonic() + ms, resolve)))
}

/** Pipes two parts with a long pause between them, and returns the values before and after it. */
async function pipeSlowly(options: string, first: string, second = '') {
  let resume: () => void
  const input = async function* () {
    yield Buffer.from(first)
    await new Promise<void>((resolve) => (resume = resolve))
    yield Buffer.from(second)
  }
  const command = launch(harness, `produce t --format ${options}`, { input })
  await elapse(10_000)
  const early = (await run(harness, 'consume t --from-beginning')).out
  resume()
  const { error } = await command.finished()
  return { early, error, all: (await run(harness, 'consume t --from-beginning')).out }
}

sampledTest(3).each([
  ['table', 'a;b\n1;2\n', '3;4\n', '{"a":"1","b":"2"}\n'],
  ['table --columns a', '1\n', '2\n', '{"a":"1"}\n'],
  ['table --columns a,b --separator ,', '1,2\n3', ',4\n', '{"a":"1","b":"2"}\n'],
  ['records', 'key,value\nk,1\n', 'k,2\n', '1\n'],
  ['records', '\uFEFF[{"value":1},', '{"value":2}]', '1\n'],
  ['values', '1\n', '2\n', '1\n'],
  ['values', '[\n{},', '{}]', '{}\n'],
  ['lines', 'a\n', 'b\n', 'a\n'],
])('--format %s sends %j while the pipe is open', async (options, first, second, expected) => {
  const { early, error } = await pipeSlowly(options, first, second)
  expect(early).toBe(expected)
  expect(error).toMatch(/^2 records sent/m)
})

test.each([
  ['table', 'Report\nof May\n', 'a,b\n1,2\n3,4\n', '{"a":"1","b":"2"}\n{"a":"3","b":"4"}\n'],
  ['values', '[1]\n', '[2]\n', '[1]\n[2]\n'],
])(
  '--format %s reports that it waits after the ambiguous start %j',
  async (format, first, second, all) => {
    const error = expect.stringContaining('Nothing has been sent yet')
    expect(await pipeSlowly(format, first, second)).toEqual({ early: '', error, all })
  },
)

test('sends the lines of a dump unchanged only with --format lines', async () => {
  const line = '{"topic":"a","partition":0,"offset":0,"key":"k","payload":"v"}\n'
  expect((await run(harness, 'produce t', line)).error).toMatch(/is a dump.*--format records/)
  await run(harness, 'produce t --format lines', line)
  expect((await run(harness, 'consume t --from-beginning')).out).toBe(line)
})

test.each(['[INFO] a\n[WARN] b\n', '[,]\n', '{"a\n}\n', `${'['.repeat(65_000)}\n`])(
  'sends lines that only start like JSON unchanged (%#)',
  async (text) => {
    expect((await run(harness, 'produce t', text)).code).toBe(0)
    expect((await run(harness, 'consume t --from-beginning')).out).toBe(text)
  },
)

test.each([
  ['table', 'id\n1\n2\n3', 'utf8', '{"id":"1"}\n{"id":"2"}\n'],
  ['table', '\uFEFFid\r\n1\r\n2', 'utf16le', '{"id":"1"}\n'],
  ['table', 'id\n1\n"2\n', 'utf8', '{"id":"1"}\n'],
  ['table', 'id', 'utf8', ''],
  ['values', '{"a":', 'utf8', ''],
])(
  'Ctrl-C sends the complete records that --format %s holds back of %j',
  async (format, text, encoding, sent) => {
    // Ctrl-C usually stops the writing program too.
    for (const topic of ['open', 'closed']) {
      createTopic(harness.link(), topic)
      let close: () => void
      const input = async function* () {
        yield Buffer.from(text, encoding as BufferEncoding)
        await new Promise<void>((resolve) => (close = resolve))
      }
      const exit = vi.fn()
      const command = launch(harness, `produce ${topic} --format ${format}`, { input, exit })
      await elapse(1000)
      if (topic === 'closed') close()
      expect((await command.stop()).code).toBe(130)
      expect(exit.mock.calls).toEqual([[130]])
      expect((await run(harness, `consume ${topic} --from-beginning`)).out).toBe(sent)
    }
  },
)

test('Ctrl-C exits at once after the held rows have been sent', async () => {
  const exit = vi.fn()
  let stop: (signal: string) => void
  const stopSignal = () => new Promise<string>((resolve) => (stop = resolve))
  const input = async function* () {
    yield Buffer.from('a,b\n')
    await new Promise<void>((resolve) =>
      harness.clock.at(harness.clock.monotonic() + 1000, resolve),
    )
    yield Buffer.from('1,2\n')
    stop('SIGTERM')
    await Promise.resolve()
    expect(exit.mock.calls).toEqual([[143]])
  }
  await launch(harness, 'produce t --format table', { input, exit, stopSignal }).finished()
  expect(exit).toHaveBeenCalledOnce()
})
