// Tests the failure policy for output that the broker rejects.
import { describe, expect, test, vi } from 'vitest'
import { errors } from '../../../protocol/errors.ts'
import { Link } from '../../../src/client/index.ts'
import { PeerError } from '../../../src/net/peer.ts'
import { sampledTest } from '../../support/full-test.ts'
import { SAMPLED_GUARANTEES, text } from './stage.ts'
import { HOUR_MS, timed, virtualStage } from './virtual-stage.ts'

const TOPICS = { in: 2, out: 1, dead: 1 }
const DEAD = { deadLetterTopic: 'dead' }
const LARGE = 'x'.repeat(2000)
const copy = (builder) => builder.stream('in', text).to('out')
const copyTimed = (builder) => builder.stream('in', timed).to('out')
const latest = (builder) =>
  builder
    .table('in', { ...text, as: 'rows' })
    .toStream()
    .to('out')
const placeOf = ({ headers }) =>
  ['topic', 'partition', 'offset']
    .map((name) => headers.find(({ key }) => key === `__streams.errors.${name}`).value)
    .join(' ')

function fail(): never {
  throw new Error('The time is in the future')
}

async function limited(...topics: string[]) {
  const stage = await virtualStage(TOPICS)
  for (const topic of topics) await stage.configure(topic, 'max.message.bytes', '1000')
  return stage
}

/** Passes each later Produce response through `change`. */
function onProduce(change) {
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its own `this`
  const { call } = Link.prototype
  vi.spyOn(Link.prototype, 'call').mockImplementation(async function (this: Link, request) {
    const response = await call.call(this, request)
    if (request.api.name === 'Produce') await change(response)
    return response
  })
}

describe.each(SAMPLED_GUARANTEES)('%s', (processingGuarantee) => {
  const tolerant = { processingGuarantee, failedRecords: DEAD }

  test('by default, the application stops with the error code and the input', async () => {
    const { send, run, failures, now } = await virtualStage(TOPICS)
    await send('in', [now(), now() + 2 * HOUR_MS, now()], { partition: 1 })
    await run(copyTimed, { processingGuarantee })
    const message = expect.stringMatching(/offset 1 of in-1.* out-0.*failedRecords/)
    expect(failures).toMatchObject([{ code: 'INVALID_TIMESTAMP', message }])
  })

  sampledTest(2).each([true, false])(
    'all other results arrive once and in order (the broker names the records: %s)',
    async (isNamed) => {
      const { send, run, now, values, messages } = await virtualStage(TOPICS)
      const times = Array.from(
        { length: 100 },
        (_, i) => `${now() + i + (i % 5 === 0 ? 2 * HOUR_MS : 0)}`,
      )
      await send('in', times)
      let requests = 0
      onProduce(({ responses }) => {
        requests++
        if (!isNamed) responses[0].partitionResponses[0].recordErrors = []
      })
      const streams = await run(copyTimed, tolerant)
      expect(await values('out')).toEqual(times.filter((_, i) => i % 5 !== 0))
      expect(await values('dead')).toEqual(times.filter((_, i) => i % 5 === 0))
      expect([streams.dropped().failed, messages.length, requests === 3]).toEqual([20, 1, isNamed])
    },
  )

  test('the dead letter is the right input among tasks that share their output', async () => {
    const { send, run, now, records, values } = await virtualStage(TOPICS)
    const at = now()
    await send('in', [at, at + 2, at + 2 * HOUR_MS], { partition: 0 })
    await send('in', [at + 1, at + 3 * HOUR_MS, at + 3], { partition: 1 })
    await run((builder) => builder.stream('in', timed).repartition().to('out'), tolerant)
    expect((await records('dead')).map(placeOf)).toEqual(['in 1 1', 'in 0 2'])
    expect(await values('out')).toHaveLength(4)
  })

  test('a dead letter does not repeat the rejected Kafka timestamp', async () => {
    const { send, run, now, values, configure } = await virtualStage(TOPICS)
    await configure('in', 'message.timestamp.after.max.ms', `${9 * HOUR_MS}`)
    await send('in', ['fast'], { timestamp: now() + 2 * HOUR_MS })
    await run(copy, tolerant)
    expect(await values('dead')).toEqual(['fast'])
  })

  test('an extractor that throws at a future time gets its dead letter', async () => {
    const define = (builder) => builder.stream('in', { ...text, timestamp: fail })
    const { send, run, now, records, configure, messages } = await virtualStage(TOPICS)
    await configure('in', 'message.timestamp.after.max.ms', `${9 * HOUR_MS}`)
    await send('in', ['fast'], { timestamp: now() + 2 * HOUR_MS })
    await run(define, { ...tolerant, unreadableRecords: DEAD })
    expect(await records('dead')).toHaveLength(1)
    expect(messages).toEqual([expect.stringContaining('Sending a record to dead')])
  })

  test('an invalid result is skipped for good, even if it is the only one', async () => {
    const { send, run, close, values, configure, messages } = await virtualStage(TOPICS)
    await configure('out', 'cleanup.policy', 'compact')
    for (const key of [null, 'k']) {
      await send('in', [key ?? 'keyless'], { key, partition: 0 })
      await run(copy, { processingGuarantee, failedRecords: 'skip' })
      await close()
    }
    expect(await values('out')).toEqual(['k'])
    expect(messages).toEqual([expect.stringMatching(/offset 0 of in-0.*INVALID_RECORD.*skipped/)])
  })

  test('a cached result has the last input of its row as the dead letter', async () => {
    const { send, run, values } = await limited('out')
    await send('in', ['small', LARGE])
    await run(latest, { ...tolerant, stateStoreCacheMaxBytes: 1_000_000 })
    expect(await values('dead')).toEqual([LARGE])
  })

  test("a punctuator's result follows the policy", async () => {
    const { run, messages } = await limited('out')
    const tick = (context) => {
      context.schedule(6000, 'wall-clock-time', () => context.forward({ key: null, value: LARGE }))
      return () => undefined
    }
    const streams = await run(
      (builder) => builder.stream('in', text).process(tick, text).to('out'),
      { processingGuarantee, failedRecords: 'skip' },
    )
    expect([streams.dropped().failed, messages]).toEqual([
      2,
      [expect.stringContaining('a punctuator')],
    ])
  })

  sampledTest(3).each([
    ['changelog record', latest, ['app-rows-changelog']],
    ['dead letter', copy, ['out', 'dead']],
    ['dead letter', copyTimed, ['dead']],
  ])(
    'a rejected %s stops the application, and skips no input (%#)',
    async (kind, define, topics) => {
      const { send, run, close, configure, values, failures, cluster } = await virtualStage(TOPICS)
      const options = { ...tolerant, unreadableRecords: DEAD }
      await run(define, options)
      for (const topic of topics) await configure(topic, 'max.message.bytes', '1000')
      await send('in', [LARGE], { partition: 1 })
      await cluster.pass(5000)
      expect(failures).toMatchObject([
        { message: expect.stringContaining(`a ${kind} of the record at offset 0 of in-1`) },
      ])
      await close()
      await configure(topics.at(-1), 'max.message.bytes', null)
      await run(define, options)
      expect(await values(topics.at(-1))).toEqual([LARGE])
    },
  )

  test('a rejected update of a regrouped table does not corrupt its aggregate', async () => {
    const { send, run, close, configure, values, failures, cluster } = await virtualStage(TOPICS)
    const counting = (builder) =>
      builder
        .table('in', text)
        .groupBy((_key, value) => ['all', value], text)
        .count({ as: 'c' })
        .toStream()
        .mapValues(String)
        .to('out', text)
    await run(counting, tolerant)
    await configure('app-c-repartition', 'max.message.bytes', '1000')
    await send('in', ['only row'], { key: 'other' })
    await cluster.pass(1000)
    await send('in', [LARGE])
    await cluster.pass(5000)
    await close()
    await configure('app-c-repartition', 'max.message.bytes', null)
    await send('in', [null])
    await run(counting, tolerant)
    expect((await values('out')).at(-1)).toBe('1')
    expect(failures).toMatchObject([{ message: expect.stringContaining('never skipped') }])
  })

  test('no policy applies to another error', async () => {
    const { send, run, failures } = await virtualStage(TOPICS)
    await send('in', ['a'])
    onProduce(
      ({ responses }) =>
        (responses[0].partitionResponses[0].errorCode = errors.UNKNOWN_SERVER_ERROR),
    )
    await run(copy, { processingGuarantee, failedRecords: 'skip' })
    expect(failures).toMatchObject([{ code: 'UNKNOWN_SERVER_ERROR' }])
  })

  test('a record that is appended, but rejected when retried, does not hide the next one', async () => {
    const { send, run, values } = await virtualStage(TOPICS)
    await send('in', ['a', 'b'])
    let requests = 0
    onProduce(({ responses }) => {
      if (++requests === 1) throw new PeerError('CONNECTION_LOST', 'The response was lost')
      if (requests === 2) responses[0].partitionResponses[0].errorCode = errors.MESSAGE_TOO_LARGE
    })
    // Each result needs a batch of its own.
    const inflate = (builder) =>
      builder
        .stream('in', text)
        .mapValues((value) => value.repeat(400_000))
        .to('out', text)
    await run(inflate, tolerant)
    expect((await values('out')).map((value) => value[0])).toEqual(['a', 'b'])
  })
})
