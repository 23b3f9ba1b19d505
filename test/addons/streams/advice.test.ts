// Causes each warning of samsa/streams, follows its advice, and checks the application's results.
//
// Other files follow the advice on early joins (loss-warnings), and on patterns, outages and
// serde.prepare (stalls).
//
// This advice is not followed, because it names something to check and no change: a slow
// asynchronous function, a busy or restarting instance, a slow restore, a join without matches,
// denied access, and records that retention has deleted. These need several brokers or instances,
// and are not followed either: a partition without a leader, a backlog that several instances
// repartition, and a throttled request.
import { expect, test } from 'vitest'
import { Codecs } from '../../../protocol/records/index.ts'
import { Suppressed, TimeWindows } from '../../../src/addons/streams/index.ts'
import { TransactionalProducer } from '../../../src/client/index.ts'
import { sampledTest } from '../../support/full-test.ts'
import { samsa } from './printed-command.ts'
import { text } from './stage.ts'
import { DAY_MS, HOUR_MS, timed, virtualStage } from './virtual-stage.ts'

const input = (builder, more = {}) => builder.stream('in', { ...text, ...more })
const write = (table) =>
  table
    .toStream()
    .map((_key, count) => ['k', `${count}`], text)
    .to('out')
const copy = (builder) => input(builder).to('out')
const count =
  (change = (stream) => stream) =>
  (builder) =>
    write(change(input(builder)).groupByKey(text).count())
const windows =
  (more = {}, graceMs = 0) =>
  (builder) =>
    write(
      input(builder, { ...timed, ...more })
        .groupByKey()
        .windowedBy(TimeWindows.ofSizeAndGrace(1000, graceMs))
        .count(),
    )
const parse = (builder) =>
  input(builder)
    .mapValues((value) => `${JSON.parse(value)}`)
    .to('out', text)

/** Starts over with empty topics, and returns the results of an application for these values. */
async function results(
  stage,
  define,
  values,
  { options = {}, ...record } = {} as Record<string, unknown>,
) {
  await stage.close()
  for (const topic of ['in', 'out']) {
    await stage.remove(topic)
    await stage.create(topic, 1)
    stage.admin.invalidateTopic(topic)
  }
  await stage.send('in', values, record)
  await stage.run(define, {
    applicationId: (stage.lastId = `app${stage.now()}`),
    ...(options as object),
  })
  return stage.values('out')
}

/** Resets the last application, and returns its new results for the same input. */
async function restarted(stage, define) {
  const options = { applicationId: stage.lastId }
  await stage.close()
  await stage.reset(define, options)
  const before = await stage.values('out')
  await stage.run(define, options)
  return (await stage.values('out')).slice(before.length)
}

async function later(stage, topic = 'out') {
  await stage.cluster.pass(10_000)
  return stage.values(topic)
}

const behind = ({ now }) => [now(), now() - 7 * HOUR_MS + 1000]
const ahead = ({ now }) => [now() + HOUR_MS / 2, now()]
const manyKeys = Array.from({ length: 10_100 }, (_, i) => i)
const cached = (stage, stateStoreCacheMaxBytes) =>
  results(
    stage,
    count((stream) => stream.selectKey((_key, value) => value)),
    manyKeys,
    { options: { stateStoreCacheMaxBytes } },
  )

/** Each remedy has the printed words, the change that they ask for, and the expected results. */
const ADVICE = [
  {
    name: 'a late record',
    cause: (stage) => results(stage, windows(), behind(stage)),
    remedies: [
      [
        /key 'k'.*clock or time zone/,
        (stage) => results(stage, windows(), [stage.now(), stage.now()]),
        ['1', '2'],
      ],
      [
        /up to (7) h behind.*raise the grace period/,
        (stage, hours) => results(stage, windows({}, hours * HOUR_MS), behind(stage)),
        ['1', '1'],
      ],
      [/call reset\(\)/, (stage) => restarted(stage, windows({}, DAY_MS)), ['1', '1']],
    ],
  },
  {
    name: 'a time in the future',
    cause: (stage) => results(stage, windows(), ahead(stage)),
    remedies: [
      [
        /Correct the producer's clock/,
        (stage) => results(stage, windows(), [stage.now(), stage.now()]),
        ['1', '2'],
      ],
      [
        /extractor throw for such times, so that unreadableRecords applies/,
        async (stage) => {
          const timestamp = (_key, value) => {
            if (value > stage.now()) throw new Error('in the future')
            return Number(value)
          }
          const options = { unreadableRecords: 'skip' }
          const found = await results(stage, windows({ timestamp }), ahead(stage), { options })
          expect(stage.messages.splice(0)).toEqual([expect.stringContaining('Skipping a record')])
          return found
        },
        ['1'],
      ],
    ],
  },
  {
    name: 'a time in seconds',
    cause: (stage) =>
      results(stage, (builder) => input(builder, timed).to('out'), [stage.now() / 1000]),
    remedies: [
      [
        /call reset\(\)/,
        (stage) => restarted(stage, windows({ timestamp: (_key, value) => value * 1000 })),
        ['1'],
      ],
      [
        /Multiply timestamps in seconds by (\d+)/,
        (stage, factor) =>
          results(stage, windows({ timestamp: (_key, value) => value * factor }), [
            Math.floor(stage.now() / 1000),
          ]),
        ['1'],
      ],
    ],
  },
  {
    name: 'a record without a key',
    cause: (stage) => results(stage, count(), ['a'], { key: null }),
    remedies: [
      [
        /call reset\(\)/,
        (stage) =>
          restarted(
            stage,
            count((stream) => stream.selectKey(() => 'k')),
          ),
        ['1'],
      ],
      [/Produce records with keys/, (stage) => results(stage, count(), ['a']), ['1']],
      [
        /a key from groupBy or selectKey/,
        (stage) =>
          results(
            stage,
            count((stream) => stream.selectKey(() => 'k')),
            ['a'],
            { key: null },
          ),
        ['1'],
      ],
      [
        /filter such records out/,
        (stage) =>
          results(
            stage,
            count((stream) => stream.filter((key) => key !== null)),
            ['a'],
            { key: null },
          ),
        [],
      ],
    ],
  },
  {
    name: 'a callback that returns no key',
    cause: (stage) =>
      results(
        stage,
        count((stream) => stream.selectKey((_key, value) => value.typo)),
        ['a'],
      ),
    remedies: [
      [
        /Check the field names/,
        (stage) =>
          results(
            stage,
            count((stream) => stream.selectKey((_key, value) => value[0])),
            ['a'],
          ),
        ['1'],
      ],
    ],
  },
  {
    name: 'a callback that returns no value',
    cause: (stage) =>
      results(
        stage,
        count((stream) => stream.mapValues(() => {}).selectKey((_key, value) => value)),
        ['a'],
      ),
    remedies: [
      [
        /a missing return/,
        (stage) =>
          results(
            stage,
            count((stream) => stream.mapValues(String).selectKey((_key, value) => value)),
            ['a'],
          ),
        ['1'],
      ],
    ],
  },
  {
    name: 'a skipped record',
    cause: (stage) => results(stage, parse, ['{'], { options: { failedRecords: 'skip' } }),
    remedies: [
      [
        /set (\w+) to \{ deadLetterTopic \}/,
        async (stage, option) => {
          await results(stage, parse, ['{'], {
            options: { [option]: { deadLetterTopic: 'other' } },
          })
          return stage.values(
            /Sending a record to (\w+),.*Read that topic/.exec(stage.messages.pop())![1],
          )
        },
        ['{'],
      ],
    ],
  },
  {
    name: 'a misspelled option',
    cause: (stage) =>
      results(stage, copy, ['a'], { options: { 'processing.guarantee': 'exactly_once_v2' } }),
    remedies: [
      [
        /Did you mean (\w+)\?/,
        (stage, option) =>
          results(stage, copy, ['a'], { options: { [option]: 'exactly_once_v2' } }),
        ['a'],
      ],
    ],
  },
  {
    name: 'a small record cache',
    cause: (stage) => cached(stage, 1000),
    remedies: [
      [
        /Raise stateStoreCacheMaxBytes/,
        async (stage) => (await cached(stage, 10_000_000)).length,
        manyKeys.length,
      ],
      [/set it to 0/, async (stage) => (await cached(stage, 0)).length, manyKeys.length],
    ],
  },
  {
    name: 'a missing topic',
    cause: (stage) => results(stage, (builder) => input(builder).to('absent'), ['a']),
    remedies: [
      [
        /create the topic: (.*)/,
        (stage, command) => samsa(stage, command).then(() => later(stage, 'absent')),
        ['a'],
      ],
    ],
  },
  {
    name: 'a recreated topic',
    async cause({ send, run, remove, create, cluster, admin }) {
      await send('in', ['a'])
      await run(copy)
      await remove('in')
      await create('in', 1)
      admin.invalidateTopic('in')
      await send('in', ['b'])
      await cluster.pass(10_000)
    },
    remedies: [
      [
        /must be produced again/,
        (stage) => stage.send('in', ['c']).then(() => later(stage)),
        ['a', 'b', 'c'],
      ],
    ],
  },
  {
    name: 'an open transaction',
    async cause({ newClient, pass, send, run }) {
      const producer = await pass(
        TransactionalProducer.open({
          client: newClient(),
          codecs: new Codecs(),
          transactionalId: 'stuck',
        }),
      )
      await pass(
        new Promise((done) =>
          producer.send('in', { key: null, value: Buffer.from('x'), timestamp: 0 }, done),
        ),
      )
      await send('in', ['a'])
      await run(copy, { processingGuarantee: 'exactly_once_v2' })
    },
    remedies: [
      [
        /Find that producer with:? (.*)/,
        async (stage, command) => {
          expect(await samsa(stage, command)).toContain('stuck')
          await samsa(stage, `${command} abort stuck`)
          return later(stage)
        },
        ['a'],
      ],
    ],
  },
]

sampledTest(4).each(ADVICE)('the advice on $name works', async ({ cause, remedies }) => {
  const stage = await virtualStage({ in: 1, out: 1, other: 1 })
  await cause(stage)
  const printed = stage.messages.splice(0).join('\n')
  for (const [words, follow, expected] of remedies as [RegExp, Function, unknown][]) {
    expect(printed).toMatch(words)
    expect(await follow(stage, words.exec(printed)![1])).toEqual(expected)
    expect(stage.messages.filter((message) => !message.startsWith('Resolved'))).toEqual([])
  }
})

test('a later record with another key closes the window of an idle topic', async () => {
  const stage = await virtualStage({ in: 1, out: 1 })
  const final = (builder) => {
    const counts = input(builder)
      .groupByKey()
      .windowedBy(TimeWindows.ofSizeWithNoGrace(5000))
      .count()
    write(counts.suppress(Suppressed.untilWindowCloses()))
  }
  expect(await results(stage, final, ['a', 'b'])).toEqual([])
  await stage.send('in', ['tick'], { key: 'tick' })
  expect([await later(stage), stage.messages]).toEqual([['2'], []])
})
