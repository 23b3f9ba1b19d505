// Tests lab consumers that use the consumer protocol, in which the coordinator assigns the
// partitions.
import { expect, test } from 'vitest'
import { readAction } from '../../../src/addons/lab/acts.ts'
import { Lab } from '../../../src/addons/lab/lab.ts'
import { fullTest } from '../../support/full-test.ts'

const SETUP = { seed: 5, topics: [{ name: 'orders', partitions: 2, replicas: 3 }] }

fullTest('a member keeps reading its remaining partition while another member joins', async () => {
  for (const [protocol, stops] of [
    ['classic', true],
    ['consumer', false],
  ]) {
    const lab = await Lab.start(SETUP)
    const states = new Set()
    const pass = async (ms: number) => {
      const end = lab.now + ms
      while (lab.nextAt <= end) {
        await lab.step()
        const ann = [...lab.view.clients.values()].find(({ name }) => name === 'ann')!
        states.add(Object.keys(ann.reads).length)
      }
      lab.passTo(end)
    }
    for (const name of ['ann', 'bob']) {
      const about = { group: 'readers', topic: 'orders', commits: 'after', onlyCommitted: true }
      await lab.act(readAction({ do: 'consume', name, ...about, protocol })!)
      if (name === 'bob') states.clear()
      await pass(6000)
    }
    expect(states.has(0)).toBe(stops)
    expect(states.has(1)).toBe(true)
  }
})

test('two consumers get one partition each, and the last remaining one gets both', async () => {
  const lab = await Lab.start(SETUP)
  const pass = async (ms: number) => {
    const end = lab.now + ms
    while (lab.nextAt <= end) await lab.step()
    lab.passTo(end)
  }
  const consumers = () => [...lab.view.clients.values()].filter(({ kind }) => kind === 'consumer')
  for (const name of ['ann', 'bob']) {
    const about = { group: 'readers', topic: 'orders', commits: 'after', onlyCommitted: true }
    await lab.act(readAction({ do: 'consume', name, ...about, protocol: 'consumer' })!)
    await pass(6000)
  }
  expect(consumers().map(({ reads }) => Object.keys(reads).length)).toEqual([1, 1])
  for (const key of ['a', 'b', 'c', 'd']) {
    const record = { topic: 'orders', key, value: `tea ${key}`, acks: 'all', idempotent: true }
    await lab.act(readAction({ do: 'write', ...record })!)
  }
  await pass(4000)
  const seen = consumers().flatMap((each) => each.seen)
  expect(seen.toSorted()).toEqual(['tea a', 'tea b', 'tea c', 'tea d'])
  await lab.act({ do: 'crash', name: 'ann' })
  await pass(8000)
  expect(Object.keys(consumers()[1]!.reads).toSorted()).toEqual(['orders-0', 'orders-1'])
  expect(lab.view.groups.get('readers')!.members).toEqual({ bob: ['orders-0', 'orders-1'] })
})
