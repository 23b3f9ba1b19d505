// Tests what the lab draws: the layout of a log, outlines, the colours of keys and timeouts.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { deletableSegments, outdatedOffsets } from '../../../src/addons/lab/cleanup.ts'
import { differencesOf } from '../../../src/addons/lab/comparison.ts'
import { distanceOf, progressOf } from '../../../src/addons/lab/conditions.ts'
import { outcomeOf, processingStatusOf } from '../../../src/addons/lab/group-facts.ts'
import { actOf } from '../../../src/addons/lab/instructions.ts'
import { splitKey } from '../../../src/addons/lab/key-label.ts'
import { Lab } from '../../../src/addons/lab/lab.ts'
import { readLesson } from '../../../src/addons/lab/lesson.ts'
import { valuesIn } from '../../../src/addons/lab/near-miss.ts'
import { obstacleOf } from '../../../src/addons/lab/obstacles.ts'
import { basesOf, rowOf } from '../../../src/addons/lab/partition-rows.ts'
import { Recording } from '../../../src/addons/lab/recording.ts'
import { GAP_PX, layOutRow, wrapRow } from '../../../src/addons/lab/row-layout.ts'
import { playSteps } from '../../../src/addons/lab/script.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { lessonFiles } from './lesson-files.ts'

/** Plays the first steps of a lesson, and records the run as the page does. */
async function lessonAfter(number: string, done: number) {
  const { setup, steps } = readLesson(lessonFiles().find(([name]) => name.startsWith(number))[1])
  const lab = await Lab.start(setup)
  const recording = new Recording()
  const hear = (event) => {
    recording.add([event], event.at)
    recording.showTime(event.at)
  }
  hear(lab.begin())
  await playSteps(lab, steps.slice(0, done), hear)
  const pass = async (ms: number, until = () => false) => {
    for (const end = lab.now + ms; lab.nextAt <= end && !until();) hear(await lab.step())
  }
  const act = async (line: string, ms = 0) => {
    hear(await lab.act(actOf(line, lab.view)))
    await pass(ms)
  }
  return { lab, view: lab.view, recording, steps, act, pass }
}

test('a row has every offset once and in order, keeps what it must, and fits its width', async () => {
  const offsets = fc.uniqueArray(fc.nat(60), { maxLength: 8 })
  const requests = fc.record({
    from: fc.nat(10),
    count: fc.integer({ min: 1, max: 50 }),
    kept: offsets,
    bases: offsets,
    hasEarlierSign: fc.boolean(),
    widthPx: fc.integer({ min: 200, max: 1200 }),
    maxLines: fc.integer({ min: 1, max: 4 }),
  })
  const holds = ({ count, kept, bases: unsorted, ...request }) => {
    const { from, widthPx, maxLines } = request
    const [to, bases] = [from + count, unsorted.toSorted((a, b) => a - b)]
    const row = layOutRow({ ...request, to, kept: new Set(kept), replicas: [bases] } as never)
    const lines = wrapRow(row, bases, widthPx)
    const slots = lines.flat().flatMap((part) => part.slots)
    const covered = slots.flatMap((one) =>
      Array.from({ length: one.to - one.from }, (_, i) => one.from + i),
    )
    assert.deepEqual(
      covered,
      Array.from({ length: count }, (_, i) => from + i),
    )
    for (const fold of slots.filter(({ isFolded }) => isFolded))
      assert.ok(![...kept, to - 1, to - 2].some((one) => fold.from <= one && one < fold.to))
    for (const { leftPx, slots: own } of lines.flat())
      assert.ok(leftPx + own.length * (row.cellPx + GAP_PX) - GAP_PX <= widthPx)
    if (kept.length === 0 && bases.length === 0) assert.ok(lines.length <= maxLines)
  }
  await fc.assert(fc.property(requests, holds), { seed: 1, numRuns: 2000 })
})

test.each([
  [4, 1, { cellPx: 112, lines: 1, folds: 0 }],
  [8, 2, { cellPx: 70, lines: 1, folds: 0 }],
  [12, 2, { cellPx: 96, lines: 2, folds: 0 }],
  [12, 1, { cellPx: 46, lines: 1, folds: 0 }],
  [13, 1, { cellPx: 44, lines: 1, folds: 1 }],
])('%i offsets on up to %i lines of 600 px get %j', (to, maxLines, expected) => {
  const request = { from: 0, to, kept: new Set<number>(), hasEarlierSign: false, replicas: [[]] }
  const row = layOutRow({ ...request, widthPx: 600, maxLines })
  const folds = row.slots.filter(({ isFolded }) => isFolded).length
  expect({ cellPx: row.cellPx, lines: wrapRow(row, [], 600).length, folds }).toEqual(expected)
})

test('on a phone, the records that retention will delete are not folded', async () => {
  const { view, recording, steps } = await lessonAfter('05', 1)
  const values = valuesIn(steps.slice(0, 2))
  const focus = { removed: recording.removedSince(0), values, selected: undefined }
  const { slots } = rowOf(view, 'orders-0', focus, { widthPx: 260, maxLines: 1 })
  expect(slots.map(({ from, isFolded }) => !isFolded && from)).toEqual([0, 1, 2, 3, 4, 5, 6])
})

const NO_FOCUS = {
  removed: { records: new Map(), segments: new Map() },
  values: new Set<string>(),
  selected: undefined,
}

fullTest.each([
  ['17', 3, 'shop', 'overtaken'],
  ['14', 5, 'pool', 'missed'],
] as const)('lesson %s folds no record with a mark', async (lesson, done, group, outcome) => {
  const { view } = await lessonAfter(lesson, done)
  const { slots } = rowOf(view, 'orders-0', NO_FOCUS, { widthPx: 260, maxLines: 1 })
  const marked = slots.filter(({ from, isFolded }) => {
    const place = `${group}/orders-0/${from}`
    const row = view.work.get(place)
    if (isFolded || row === undefined) return false
    return row.isOvertaken || processingStatusOf(view, place, row) === 'missed'
  })
  expect(marked.length).toBeGreaterThan(0)
  expect(marked).toHaveLength(outcomeOf(view, group)[outcome])
})

test('three segments get three boxes, which contain their folded records', async () => {
  const { view } = await lessonAfter('18', 1)
  const { segments } = view.logs.get('1/orders-0')
  const row = rowOf(view, 'orders-0', NO_FOCUS, { widthPx: 700, maxLines: 1 })
  expect(row.slots.some(({ isFolded }) => isFolded)).toBe(true)
  expect(segments).toHaveLength(3)
  expect(wrapRow(row, segments, 700)[0].map(({ base }) => base)).toEqual(segments)
})

test.each([
  ['customer-1001', ['customer-1002', 'cat'], ['customer-', '1001']],
  ['customer-1', ['cat', 'customer-10'], ['customer-', '1']],
  ['eu-west-orders', ['us-west-orders'], undefined],
  ['anna', ['anton'], undefined],
  ['id-😀', ['id-😁'], ['id-', '😀']],
])('the key %s beside %j is split into %j', (key, others, parts) => {
  expect(splitKey(key, [key, ...others])).toEqual(parts)
})

test('a deleted segment leaves an outline with its size, from its deletion until the next step', async () => {
  const { lab, view, recording, act, pass } = await lessonAfter('05', 1)
  const { segments } = view.logs.get('1/orders-0')
  const { bytes } = view.files.get('1/orders-0/00000000000000000000.log')
  const [before, beforeAt] = [recording.lastShown, lab.now]
  await pass(500)
  await act('clean the logs', 3000)
  const removed = recording.removedSince(before)
  expect(view.logs.get('1/orders-0').start).toBeGreaterThan(0)
  expect(basesOf(view, '1/orders-0', removed)).toEqual(segments)
  expect(removed.segments.get('1/orders-0/0')).toBe(bytes)
  expect(removed.records.get('1/orders-0/0').value).toBe('coffee')
  expect(recording.removedSince(recording.lastShown).records.size).toBe(0)
  recording.showTime(beforeAt)
  expect(recording.removedSince(before).records.size).toBe(0)
})

sampledTest(6).each([0, 73, 200, 218, 219, 400])(
  'with retention.bytes=%i, the broker deletes exactly the segments that are marked',
  async (limit) => {
    const { view, act, pass } = await lessonAfter('05', 1)
    await act(`set retention.bytes=${limit} for orders`)
    // Only the learner starts retention in this lesson.
    await pass(40_000)
    const { segments, start } = view.logs.get('1/orders-0')
    expect(start).toBe(0)
    const marked = deletableSegments(view, '1/orders-0')
    await act('clean the logs', 1000)
    expect(marked).toEqual(segments.filter((base) => base < view.logs.get('1/orders-0').start))
  },
)

test('compaction removes exactly the records that are marked as outdated', async () => {
  const { view, act } = await lessonAfter('06', 1)
  await act('write "1 euro" with key tea', 400)
  expect([...outdatedOffsets(view, '1/prices-0')]).toEqual([0])
  await act('clean the logs', 1000)
  expect([0, 1, 2].map((offset) => view.records.has(`1/prices-0/${offset}`))).toEqual([
    false,
    true,
    true,
  ])
})

test('compaction leaves outlines of records, and keys keep their numbers', async () => {
  const { recording } = await lessonAfter('06', 3)
  const { records } = recording.removedSince(0)
  expect([0, 1].map((offset) => records.get(`1/prices-0/${offset}`).value)).toEqual([
    '2 euros',
    '3 euros',
  ])
  expect([...recording.keys]).toEqual([
    ['coffee', 0],
    ['tea', 1],
    ['cake', 2],
  ])
})

sampledTest(2).each(['', ' with the consumer protocol'])(
  'the session of a crashed consumer ends when its countdown does%s',
  async (protocol) => {
    const { lab, view, act, pass } = await lessonAfter('03', 0)
    await act(`add ann to readers${protocol}`, 8000)
    expect(view.timeouts.size).toBe(0)
    await act('crash ann', 200)
    const { endsAt } = view.timeouts.get('ann')
    expect(endsAt - lab.now).toBeGreaterThan(1000)
    await pass(10_000, () => view.timeouts.size === 0)
    // The broker rounds its timers up.
    expect(Math.abs(lab.now - endsAt)).toBeLessThan(20)
    await pass(1000)
    expect(view.groups.get('readers')?.members ?? {}).toEqual({})
  },
)

fullTest(
  'a consumer that crashes while it joins never gets a longer countdown than its session',
  async () => {
    for (const ms of [300, 600, 900, 1200]) {
      const { lab, view, act, pass } = await lessonAfter('03', 1)
      await act('add ann to readers', ms)
      await act('crash ann')
      const isTooLong = () => view.timeouts.get('ann')?.endsAt > lab.now + 3001
      await pass(5000, isTooLong)
      expect(isTooLong()).toBe(false)
    }
  },
)

test('no segment is deletable if the brokers only compact', async () => {
  const { view, act } = await lessonAfter('05', 1)
  await act('set log.cleanup.policy=compact for all brokers', 2000)
  expect(deletableSegments(view, '1/orders-0')).toEqual([])
})

fullTest('a record that the lesson names is kept before any outline', async () => {
  const { view, recording, act } = await lessonAfter('06', 0)
  for (let i = 0; i < 33; i++)
    await act(i === 20 ? 'write "x" with key b' : 'write "y" with key a', 300)
  await act('clean the logs', 1000)
  const focus = { removed: recording.removedSince(0), values: new Set(['x']), selected: undefined }
  const { slots } = rowOf(view, 'prices-0', focus, { widthPx: 600, maxLines: 1 })
  expect(slots).toContainEqual({ from: 20, to: 21, isFolded: false })
})

test('a row without any room still has the next offset', () => {
  const request = { from: 0, to: 9, kept: new Set<number>(), hasEarlierSign: false, replicas: [[]] }
  expect(layOutRow({ ...request, widthPx: 0, maxLines: 1 }).slots.at(-1).from).toBe(8)
})

test('a copy with a mistyped key is explained, and so is a write that is still in flight', async () => {
  const compaction = await lessonAfter('06', 0)
  for (const key of ['Coffee', 'coffee'])
    await compaction.act(`write "2 euros" with key ${key}`, 600)
  await compaction.act('write "3 euros" with key coffee', 600)
  await compaction.act('write "1 euro" with key tea', 600)
  const acks = await lessonAfter('08', 1)
  await acks.act('write "coffee" with acks=all', 100)
  const [first, second] = [compaction, acks].map(({ steps: [, step], view }) =>
    obstacleOf(step, progressOf(step.checks, view), view),
  )
  expect(first).toMatch(/key Coffee.*Restart the lesson/)
  expect(second).toMatch(/needs acks=1.*restart this step/)
})

test('only a follower that blocks the high watermark has a countdown', async () => {
  const { lab, view, act, pass } = await lessonAfter('07', 1)
  await act('write "cake"')
  await pass(3000, () => view.timeouts.size > 0)
  expect(view.timeouts.size).toBe(0)
  await act('pause node 3')
  await act('write "tea"', 600)
  expect([...view.timeouts]).toEqual([
    ['3/orders-0', { kind: 'heartbeat', endsAt: expect.any(Number), ms: 4000 }],
  ])
  const { endsAt } = view.timeouts.get('3/orders-0')
  await pass(10_000, () => view.timeouts.size === 0)
  expect(view.partitions.get('orders-0').inSync).not.toContain(3)
  // The quorum needs a round trip to commit the change.
  expect(lab.now - endsAt).toBeGreaterThanOrEqual(0)
  expect(lab.now - endsAt).toBeLessThan(500)
})

test('a slow consumer leaves its group when its countdown ends', async () => {
  const { lab, view, act, pass } = await lessonAfter('15', 1)
  await act('add ann to slow, 2000 ms per record, max.poll.records=5')
  await pass(20_000, () => view.timeouts.has('poll/ann'))
  const { endsAt } = view.timeouts.get('poll/ann')
  await pass(10_000, () => [...view.clients.values()].some(({ overruns }) => overruns > 0))
  expect(Math.abs(lab.now - endsAt)).toBeLessThan(20)
})

test('a follower asks for pre-votes at its fetch timeout, and then has an election timeout', async () => {
  const { lab, view, act, pass } = await lessonAfter('10', 1)
  await pass(3000, () => view.timeouts.size > 0)
  expect(view.timeouts.size).toBe(0)
  await act('kill the controller')
  const kinds = () => [...view.timeouts.values()].map(({ kind }) => kind).toSorted()
  expect(kinds()).toEqual(['fetch', 'fetch'])
  let endsAt = NaN
  await pass(5000, () => {
    if ([...view.nodes.values()].some(({ role }) => role === 'prospective')) return true
    endsAt = Math.min(...[...view.timeouts.values()].map((timeout) => timeout.endsAt))
    return false
  })
  expect(Math.abs(lab.now - endsAt)).toBeLessThan(20)
  expect(kinds()).toEqual(['election', 'fetch'])
})

fullTest('a record that overtakes the transaction does not pass, and is explained', async () => {
  const { steps, view, act } = await lessonAfter('13', 6)
  for (const line of ['begin payment', 'write "debit" in payment']) await act(line)
  await act('write "juice"', 15_000)
  const truths = progressOf(steps[6].checks, view)
  expect(truths).toEqual([true, true, true, false, true, true])
  expect(obstacleOf(steps[6], truths, view)).toMatch(/before the open transaction.*Restart/)
})

fullTest('a second juice after the transaction is not said to be unblocked', async () => {
  const { steps, view, act } = await lessonAfter('13', 6)
  for (const line of [
    'write "juice"',
    'begin payment',
    'write "debit" in payment',
    'write "juice"',
  ])
    await act(line, 3000)
  const hint = obstacleOf(steps[6], progressOf(steps[6].checks, view), view)
  expect(hint).toMatch(/^The first “juice” is in the log before.*Restart/)
})

const DROP = 'drop the produce response'

test('lesson 11 explains a response that has arrived, and rejects a second coffee', async () => {
  const [once, twice] = [await lessonAfter('11', 0), await lessonAfter('11', 0)]
  for (const { act } of [once, twice]) await act('write "coffee"', 2000)
  await twice.act('write "coffee"')
  await twice.pass(5000, () => actOf(DROP, twice.view) !== undefined)
  await twice.act(DROP, 5000)
  const [late, extra] = [once, twice].map(({ steps: [step], view }) =>
    obstacleOf(step, progressOf(step.checks, view), view),
  )
  expect.soft(late).toMatch(/has arrived. Press ←/)
  expect.soft(extra).toMatch(/in the log 2 times.*Restart/)
  expect(differencesOf(once.view, twice.view).map(({ sides }) => sides[1].text)).toEqual([
    'acknowledged, retries: 1, 2× in the log',
  ])
})

sampledTest(3).each([
  [0, ['write "coffee" with acks=1', 'write "coffee" with acks=1', DROP]],
  [0, ['write "coffee" with acks=1', DROP, DROP]],
  [1, ['write "tea" with acks=1', 'write "tea"', DROP]],
])('step %i of lesson 21 does not pass with an extra record after %j', async (done, lines) => {
  const { steps, view, act, pass } = await lessonAfter('21', done)
  for (const [i, line] of lines.entries()) {
    await pass(5000, () => actOf(line, view) !== undefined)
    await act(line, lines[i + 1] === DROP ? 0 : 5000)
  }
  const truths = progressOf(steps[done].checks, view)
  expect(truths).toContain(false)
  expect(obstacleOf(steps[done], truths, view)).toMatch(/in the log \d times.*Restart/)
})

sampledTest(2).each([
  ['21', 'write "tea" with acks=1', /acks=all.*one too many. Restart/],
  ['13', 'add a consumer to shop', /already read “coffee”. Restart/],
])('in step 2 of lesson %s, the first hint after %j is to restart', async (number, line, hint) => {
  const { steps, view, act } = await lessonAfter(number, 1)
  await act(line, 4000)
  expect(obstacleOf(steps[1], progressOf(steps[1].checks, view), view)).toMatch(hint)
})

sampledTest(5).each([
  [0, ['write "2 euros" with key cofee']],
  [1, ['write "1 euro" with key coffee']],
  [1, ['write "1 euro" with key coffee', 'write "1 euro" with key tea']],
  [2, ['delete key coffee', 'write "4 euros" with key coffee']],
  [2, ['write "4 euros" with key tea']],
])('after %i steps of lesson 6, the hint after %j is to restart', async (done, lines) => {
  const { steps, view, act } = await lessonAfter('06', done)
  for (const line of lines) await act(line, 5000)
  const hint = obstacleOf(steps[done], progressOf(steps[done].checks, view), view)
  expect(hint).toMatch(/Restart this step/)
})

fullTest('a shrinking lag counts as progress before its check is true', async () => {
  const { view, act, pass } = await lessonAfter('13', 1)
  const checks = ['group shop has a lag of 0 or less']
  await act('add a consumer to shop, 2000 ms per record')
  const before = distanceOf(checks, view)
  await pass(9000, () => view.offsets.size > 0)
  expect([progressOf(checks, view), distanceOf(checks, view)]).toEqual([[false], before - 1])
})

const each = (...values: string[]) => values.map((value) => `write "${value}"`)

sampledTest(12).each([
  [
    '05',
    0,
    ['write "a", "b", "c", "d", "e", "f" at once'],
    /wait until each one/,
    each(...'ghijk'.split('')),
  ],
  ['01', 4, each('juice', 'soup', 'bread'), /own batch/, ['write "juice", "soup" at once']],
  ['02', 1, each('cake'), /without a key.*the key anna/, ['write "cake" with key anna']],
  ['02', 1, ['write "cake" with key Anna'], /key Anna.*key anna/, ['write "cake" with key anna']],
  ['06', 1, each('1 euro'), /without a key.*the key tea/, ['write "1 euro" with key tea']],
  ['08', 4, ['write "tea" with acks=1'], /acks=1.*needs acks=all/, ['write "tea" with acks=all']],
  [
    '06',
    2,
    ['write "4 euros" with key cake', 'delete key coffee'],
    /active segment/,
    ['write "a" with key x', 'write "b" with key x', 'write "c" with key x'],
  ],
  ['07', 1, ['write "tea"', 'pause node 3'], /paused but still in sync/, each('tea')],
  ['03', 3, ['crash consumer-3'], /not reading a partition/, ['crash consumer-1']],
  [
    '22',
    2,
    ['crash consumer-2', 'add a consumer to billing', ...Array<string>(4).fill('start node 1')],
    /Seek again/,
    ['seek consumer-3 to offset 0'],
  ],
  ['22', 4, ['write "juice"', 'start node 1', 'clean the logs'], /deleted “juice”/, each('juice')],
])('in lesson %s, after %i steps, %j is explained, and the advice works', async (...row) => {
  const [number, done, mistake, explanation, remedy] = row
  const { view, steps, act, pass } = await lessonAfter(number, done)
  const obstacle = () => obstacleOf(steps[done], progressOf(steps[done].checks, view), view)
  expect(obstacle()).toBeUndefined()
  for (const line of mistake) await act(line, 1000)
  expect(obstacle()).toMatch(explanation)
  for (const line of remedy) await act(line, 600)
  const isDone = () => !progressOf(steps[done].checks, view).includes(false)
  await pass(15_000, isDone)
  expect(isDone()).toBe(true)
})
