// Tests the seeks of the lab's consumers against the lab's brokers.
import { expect, test } from 'vitest'
import { readAction } from '../../../src/addons/lab/acts.ts'
import { holds } from '../../../src/addons/lab/conditions.ts'
import { outcomeOf } from '../../../src/addons/lab/group-facts.ts'
import { actOf } from '../../../src/addons/lab/instructions.ts'
import { readSeekTarget, TYPED_SEEK_TARGET } from '../../../src/addons/lab/seek.ts'
import { START_TIME } from '../../../src/simulation/clients/batches.ts'
import { fullTest } from '../../support/full-test.ts'
import { freeLearner } from './learner.ts'

async function withConsumer(options: string, topic = '1 partition') {
  const learner = await freeLearner(topic)
  const { view } = learner.lab
  const act = (line: string, ms = 2500) => learner.act(readAction(actOf(line, view))!, ms)
  for (const value of 'abc') await act(`write "${value}"`, 400)
  await act(`add ann to readers, ${options}`, 4000)
  return { view, act, ann: () => learner.checker.client('ann'), story: learner.checker.story }
}

test('a consumer reads on from each kind of target, and a seek commits nothing', async () => {
  const { view, act, ann } = await withConsumer('never commit')
  const targets = {
    'offset 2': 'c',
    'the time of "b"': 'bc',
    earliest: 'abc',
    latest: '',
    '23:00:00': '',
    'offset 9': 'abc',
  }
  for (const [target, values] of Object.entries(targets)) {
    const { length } = ann().seen
    await act(`seek ann to ${target}`)
    expect(ann().seen.slice(length).join(''), target).toBe(values)
  }
  expect(view.offsets.size).toBe(0)
})

fullTest(
  'a deleted offset is reset to the log end with latest, which auto commit stores',
  async () => {
    const { view, act, ann, story } = await withConsumer(
      'auto.offset.reset=latest, enable.auto.commit=true',
      'retention.ms=1000',
    )
    await act('clean the logs', 400)
    await act('seek ann to offset 0', 6000)
    expect(story).toContain(
      'ann, orders-0: offset 0 was out of range, and auto.offset.reset chose 3',
    )
    expect([ann().reads['orders-0'], view.offsets.get('readers/orders-0')]).toEqual([3, 3])
  },
)

fullTest('a seek in one partition does not move the others', async () => {
  const { act, ann } = await withConsumer('never commit', '3 partitions')
  await act('seek a consumer in group readers to offset 0 in orders-1')
  expect(ann().seen).toHaveLength(4)
})

test('a time before midnight is still found after midnight', () => {
  expect(readSeekTarget('23:59:59.5', 86_401_000)).toEqual({ timestamp: 86_399_500 })
})

test.each(['-1', '25:00:00', 0])('a shared link cannot seek to %j', (to) => {
  expect(readAction({ do: 'seek', name: 'ann', to })).toBeUndefined()
})

fullTest('the lookup of a time outlasts a leader that does not respond', async () => {
  const { act, ann } = await withConsumer('commit after processing')
  await act('pause the leader of orders-0', 400)
  await act('seek ann to the time of "b"', 15_000)
  expect(ann().seeks?.['orders-0']?.offset).toBe(1)
})

fullTest('the story names ListOffsets, and says if it has found no record', async () => {
  const { act, story } = await withConsumer('never commit')
  const lastSeek = () => story.findLast((line) => line.startsWith('ann, orders-0: '))
  await act('seek ann to the time of "c"')
  expect(lastSeek()).toMatch(/seek to [\d:.]+: ListOffsets returned offset 2$/)
  await act('seek ann to 23:00:00')
  expect(lastSeek()).toMatch(/no record at or after 23:00:00.000, so .* log end/)
  await act('write every 500 ms')
  for (const ms of [2510, 2620, 2730]) {
    await act('seek ann to 23:00:00', ms)
    expect(lastSeek()).toMatch(/no record/)
  }
})

fullTest('a rebalance marks a seek as revoked, and its check stays true', async () => {
  const { view, act, ann } = await withConsumer('commit after processing')
  await act('seek ann to offset 0')
  expect(ann().seeks?.['orders-0']?.isRevoked).toBeUndefined()
  await act('add bob to readers', 6000)
  expect(ann().seeks?.['orders-0']?.isRevoked).toBe(true)
  expect(holds('a consumer in group readers has done a seek to offset 0', view)).toBe(true)
})

fullTest('each repeated delivery counts as a duplicate', async () => {
  const { view, act } = await withConsumer('never commit')
  for (const offset of [0, 1]) await act(`seek ann to offset ${offset}`)
  expect(outcomeOf(view, 'readers').duplicates).toBe(5)
})

test('the form accepts a timestamp as the page shows it, but no other day', () => {
  const targetOf = (text: string) => new RegExp(`^${TYPED_SEEK_TARGET}$`, 'v').exec(text)?.[1]
  const shown = (ms: number) => new Date(ms).toISOString().replace('T', ' ').replace('Z', ' UTC')
  expect(targetOf(shown(START_TIME + 1))).toBe('22:13:20.001')
  expect(targetOf(' 22:13:25.5 ')).toBe('22:13:25.5')
  expect(targetOf(shown(START_TIME - 86_400_000))).toBeUndefined()
})
