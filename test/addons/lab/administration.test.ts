// Tests administrative actions on the running lab cluster, and the comparison of two runs.
import { beforeAll, describe, expect, test } from 'vitest'
import type { Action } from '../../../src/addons/lab/acts.ts'
import { differencesOf } from '../../../src/addons/lab/comparison.ts'
import { Lab } from '../../../src/addons/lab/lab.ts'
import { fullTest } from '../../support/full-test.ts'

const SETUP = { seed: 3, topics: [{ name: 'orders', partitions: 1, replicas: 3 }] }

async function play(acts: readonly Action[], ms = 2000) {
  const lab = await Lab.start(SETUP)
  for (const act of acts) {
    await lab.act(act)
    const end = lab.now + ms
    while (lab.nextAt <= end) await lab.step()
    lab.passTo(end)
  }
  return lab
}

describe('administrative actions', () => {
  let lab: Lab
  beforeAll(async () => {
    lab = await play([
      { do: 'create', topic: 'teas', partitions: 2, replicas: 2 },
      { do: 'write', topic: 'teas', key: 'a', value: 'green', acks: 'all', idempotent: true },
      { do: 'set', topic: 'orders', name: 'min.insync.replicas', value: '2' },
      { do: 'set', topic: null, name: 'message.max.bytes', value: '5000' },
      { do: 'set', topic: 'orders', name: 'retention.ms', value: 'long' },
      { do: 'set', topic: 'nowhere', name: 'retention.ms', value: '1' },
      { do: 'create', topic: 'orders', partitions: 1, replicas: 3 },
    ])
  })

  test('a new topic can be written to immediately', async () => {
    const { view } = lab
    expect(view.partitions.get('teas-1')).toMatchObject({ leader: 2, replicas: [2, 3] })
    expect([...view.writes.values()]).toMatchObject([{ value: 'green', state: 'acknowledged' }])
  })

  test('topic and cluster-wide configuration can be changed', async () => {
    const { view } = lab
    expect(view.settings.get('orders min.insync.replicas')).toBe('2')
    expect(view.settings.get('* message.max.bytes')).toBe('5000')
  })

  test('each request shows its outcome, with the reason if it was rejected', async () => {
    const requests = [...lab.view.requests.values()]
    const [create, one, all, long, nowhere, again] = requests
    expect([create, one, all]).toMatchObject(Array(3).fill({ state: 'done', error: null }))
    expect([long, nowhere, again]).toMatchObject(Array(3).fill({ state: 'refused' }))
    expect(long!.error).toContain('retention.ms')
    expect(again!.error).toContain('already exists')
  })
})

fullTest('comparing two runs lists the effects of their different actions', async () => {
  const write = { do: 'write', topic: 'orders', key: null, value: 'tea', idempotent: true } as const
  const one = await play([{ ...write, acks: 'all' }])
  const other = await play([{ do: 'kill', node: 1 }], 4000)
  const differences = differencesOf(one.view, other.view)
  expect(differencesOf(one.view, one.view)).toEqual([])
  expect(differences.map(({ what }) => what)).toEqual(['“tea”', 'orders-0', 'node 1'])
  expect(differences[0]!.sides.map(({ text }) => text)).toEqual(['acknowledged', '–'])
  expect(differences[2]!.sides[1]).toEqual({ text: 'down', tone: 'bad' })
})
