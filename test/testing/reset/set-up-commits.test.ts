// Tests that a test sees what the application has really committed and sent in the set-up.
import { expect, test } from 'vitest'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { stepUntil } from '../../support/until.ts'
import { PATIENT } from './application.ts'
import { suite } from './runner-hooks.ts'

/** A suite whose consumer commits only when it is told to. */
async function manualSuite({ fromBeginning = true, before = [] as string[] } = {}) {
  const parts = await suite({ topics: { orders: 1 } })
  const { kafka, connected } = parts
  for (const value of before) await kafka.produce('orders', value)
  const consumer = await connected('consumer', { groupId: 'billing', maxWaitTimeInMs: 20 })
  const handled: string[] = []
  await consumer.subscribe({ topic: 'orders', fromBeginning })
  const eachMessage = async ({ message }) => void handled.push(`${message.value}`)
  await consumer.run({ autoCommit: false, eachMessage })
  await kafka.waitForGroup('billing', PATIENT)
  const commit = (offset: number) =>
    consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: `${offset}` }])
  const handle = async (value: string) => {
    await kafka.produce('orders', value)
    await stepUntil(() => handled.includes(value))
  }
  return { ...parts, handled, commit, handle, lag: () => kafka.lag('billing') }
}

sampledTest(4).each([
  [0, true],
  [0, false],
  [1, true],
  [2, true],
])('keeps the lag after %i of 2 commits (fromBeginning: %s)', async (committed, fromBeginning) => {
  const { run, handled, commit, handle, lag } = await manualSuite({ fromBeginning })
  await handle('x')
  await handle('y')
  if (committed > 0) await commit(committed)
  for (const value of ['a', 'b']) {
    await run(async () => {
      expect(await lag()).toBe(2 - committed)
      await handle(value)
      expect(await lag()).toBe(3 - committed)
    })
  }
  expect(handled).toEqual(['x', 'y', 'a', 'b'])
})

fullTest('the records that a consumer at `latest` has skipped are no lag', async () => {
  const { run, handle, lag } = await manualSuite({ fromBeginning: false, before: ['skipped'] })
  for (const value of ['a', 'b']) {
    await run(async () => {
      expect(await lag()).toBe(0)
      await handle(value)
      expect(await lag()).toBe(1)
    })
  }
})

fullTest.each(['at once', "with the test's record", 'after the next reset'])(
  'a commit that follows the set-up %s joins its state',
  async (when) => {
    const { run, handled, commit, handle, lag } = await manualSuite()
    await handle('set-up')
    await run(async () => {
      if (when === 'at once') await commit(1)
      await handle('a')
      if (when === "with the test's record") await commit(2)
    })
    await run(() => when === 'after the next reset' && commit(2))
    await run(async () => {
      expect(await lag()).toBe(0)
      await handle('b')
      expect(await lag()).toBe(1)
    })
    expect(handled).toEqual(['set-up', 'a', 'b'])
  },
)

fullTest('a late commit does not undo a commit of the present test', async () => {
  const { run, commit, handle, lag } = await manualSuite()
  await handle('set-up')
  await run(async () => {
    await handle('a')
    await handle('b')
  })
  await run(async () => {
    await handle('c')
    await commit(2)
    await commit(3)
    expect(await lag()).toBe(0)
  })
})

fullTest("a late commit reaches the outer block, but not a sibling's record", async () => {
  const { fixture, commit, handle, lag } = await manualSuite()
  const step = (scopes: string[], setUp?: string) =>
    fixture.reset({ runner: 'jest', scopes, setUp })
  await handle('of the file')
  await step(['file', 'first'], 'first')
  await handle('of the first block')
  await step(['file', 'first'])
  expect(await lag()).toBe(2)
  await commit(2)
  await step(['file', 'second'], 'second')
  expect(await lag()).toBe(0)
  await handle('of the second block')
  await step(['file', 'second'])
  expect(await lag()).toBe(1)
})

test("only a block's first test sees the requests of its set-ups", async () => {
  const { kafka, fixture, send } = await suite()
  const step = (scopes: string[], setUp?: string) => ({ runner: 'jest', scopes, setUp }) as const
  const sent = () => kafka.requests('Produce').flatMap(({ topics }) => topics)
  await send('of-file')
  await fixture.reset(step(['file', 'block'], 'block'))
  await send('of-block')
  await fixture.reset(step(['file', 'block']))
  await send('of-test')
  expect(sent()).toEqual(['of-file', 'of-block', 'of-test'])
  await fixture.reset(step(['file', 'block']))
  expect(sent()).toEqual([])
  await send('of-test')
  await fixture.enter(step(['file', 'next'], 'next'))
  await send('of-next')
  await fixture.reset(step(['file', 'next']))
  expect(sent()).toEqual(['of-next'])
})
