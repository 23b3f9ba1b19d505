// A shared link, the address bar, and Back and Forward lead to what the learner saw.
import assert from 'node:assert/strict'
import { afterEach, expect, test, vi } from 'vitest'
import { randomBelow, randomOf } from '../../../base/random.ts'
import { anyAct } from '../../e2e/lab/random-acts.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { seedsOf } from '../../support/seeds.ts'
import { openTab, type Tab } from './tab.ts'

const MOVES = 24
const KILL = { do: 'kill', node: 2 } as const

afterEach(() => void vi.unstubAllGlobals())

function shownBy({ player, course }: Tab) {
  const runs = player.shown.map((run) => ({
    name: run.name,
    isActive: run === player.run,
    failure: run.failure,
    view: structuredClone(run.recording.view),
    story: run.moments.filter(({ at }) => at <= player.time).map(({ text }) => text),
  }))
  return { time: player.time, lesson: course.name, step: course.step, runs }
}

async function expectSameInLink(tab: Tab, what: string) {
  assert.deepEqual(shownBy(await openTab(tab.course.address)), shownBy(tab), what)
  tab.focus()
}

fullTest.each(seedsOf(1, 4))('a link shows the same runs at any moment, seed %i', async (seed) => {
  const random = randomOf(seed, 'links')
  const tab = await openTab('?lesson=none')
  const { player } = tab
  const moves = {
    async play() {
      player.isPlaying = true
      player.speed = 2 + randomBelow(random, 4)
      for (let i = randomBelow(random, 8); i >= 0; i--)
        await tab.drawFrame(randomBelow(random, 100_000) / 1000)
    },
    act: (i: number) => player.act(anyAct(random, i, player.run.recording.view)),
    step: () => player.step(),
    seek: () => player.seek((player.end * randomBelow(random, 1000)) / 997),
    back: () => player.back(),
    choose: () => player.choose(player.runs[randomBelow(random, player.runs.length)]!),
    compare: () => player.compare(player.other === undefined),
  }
  const names = ['play', 'play', 'act', 'act', 'act', ...Object.keys(moves)]
  for (let i = 0; i < MOVES; i++) {
    const name = names[randomBelow(random, names.length)]!
    await moves[name](i)
    await tab.settle()
    if (randomBelow(random, 2) === 0) await expectSameInLink(tab, `after move ${i}, ${name}`)
  }
})

test('a link to a simulation shows that simulation', async () => {
  const tab = await openTab('#seed=1&moves')
  for (let i = 0; i < 5; i++) await tab.drawFrame(100)
  await expectSameInLink(tab, 'simulation')
})

test('a link from 0.10.0 opens, with the action that its rounded time precedes', async () => {
  const fields = ['0.10.0', '', 0, 3, [[1, 3.375, KILL]], true, 1]
  const { player } = await openTab(
    `#run=${Buffer.from(JSON.stringify(fields)).toString('base64url')}`,
  )
  expect(player.run.recording.view.nodes.get('2')?.state).toBe('down')
})

fullTest('an action removes the outdated run from the address', async () => {
  const tab = await openTab((await openTab('?lesson=01&step=2')).course.address)
  expect(tab.location.hash).toMatch(/^#run=/)
  tab.player.act(KILL)
  await tab.settle()
  expect(tab.location.href).toBe('http://localhost/?lesson=01-log&step=2')
})

fullTest('the address names the step', async () => {
  const tab = await openTab('?lesson=01')
  tab.course.skip()
  await tab.settle()
  tab.course.go(1)
  expect((await openTab(tab.location.href)).course.step).toBe(1)
})

sampledTest(2).each(['?lesson=none', '?lesson=01&step=3'])(
  'Back and Forward keep the run of %s',
  async (url) => {
    const tab = await openTab(url)
    tab.player.act(KILL)
    await tab.settle()
    const before = shownBy(tab)
    tab.course.see(1, 0)
    await tab.settle()
    const after = shownBy(tab)
    await tab.travel(-1)
    assert.deepEqual(shownBy(tab), before)
    await tab.travel(1)
    assert.deepEqual(shownBy(tab), after)
  },
)

test('every step of a finished lesson is open', async () => {
  const storage = new Map([['samsa.lab', '{"steps":{"01-log":0},"finished":["01-log"]}']])
  const tab = await openTab('?lesson=01', { storage })
  expect([tab.course.step, tab.course.furthestStep]).toEqual([0, Infinity])
  tab.course.go(2)
  await tab.settle()
  expect(tab.course.step).toBe(2)
  expect(tab.player.run.recording.view.records.size).toBeGreaterThan(0)
})

fullTest(
  'a completed step is still done after a reload, until the learner restarts it',
  async () => {
    let tab = await openTab('?lesson=1&step=1')
    tab.course.skip()
    tab = await openTab('', tab.options)
    expect([tab.course.step, tab.course.isDone]).toEqual([0, true])
    tab.course.startAt(0)
    tab = await openTab('', tab.options)
    expect([tab.course.step, tab.course.isDone]).toEqual([0, false])
    tab.course.skip()
    tab.course.go(1)
    tab = await openTab('', tab.options)
    expect([tab.course.step, tab.course.isDone]).toEqual([1, false])
  },
)
