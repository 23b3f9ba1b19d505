// Simulates a learner without a browser. In each step of a lesson, the learner may make a mistake
// or experiment, wait, and then press "Show me". If that does not complete the step, the learner
// restarts it. The run must never crash, and the lab's messages must be readable and true.
import assert from 'node:assert'
import { randomBelow, randomOf } from '../../../base/random.ts'
import type { Action } from '../../../src/addons/lab/acts.ts'
import { holds } from '../../../src/addons/lab/conditions.ts'
import type { LabEvent } from '../../../src/addons/lab/events.ts'
import { actOf } from '../../../src/addons/lab/instructions.ts'
import { Lab, NODES } from '../../../src/addons/lab/lab.ts'
import { type Lesson, readLesson, type Step } from '../../../src/addons/lab/lesson.ts'
import { playSteps, StepNeverDone } from '../../../src/addons/lab/script.ts'
import { StoryChecker } from './story-checker.ts'
import { anyAct, oneOf, slipOf } from './slips.ts'

/** Some pauses are fractional, because actions in the page do not happen on whole milliseconds. */
const PAUSES_MS = [0, 30.1, 400.7, 416.3, 2000, 2016.7, 9033.4]
const MAX_WILD_ACTS = 6
const FREE_ACTS = 14

export class Learner {
  /** For each restarted step, why it could not be completed and the actions that led there. */
  readonly startOvers: string[] = []
  /** The actions since the current cluster started. */
  done: string[] = []
  lab!: Lab
  checker!: StoryChecker
  readonly #lesson: Lesson

  constructor(lesson: Lesson) {
    this.#lesson = lesson
  }

  async startAt(step: number): Promise<void> {
    this.lab = await Lab.start(this.#lesson.setup)
    this.checker = new StoryChecker(this.lab)
    this.done = [`start at step ${step + 1}`]
    await playSteps(this.lab, this.#lesson.steps.slice(0, step), this.#hear)
  }

  isDone({ checks }: Step): boolean {
    return checks.every((check) => holds(check, this.lab.view) === true)
  }

  async act(act: Action, pauseMs: number): Promise<void> {
    const { lab } = this
    this.done.push(`${lab.now} ${JSON.stringify(act)}`)
    this.#hear(await lab.act(act))
    const end = lab.now + pauseMs
    while (lab.nextAt <= end) this.#hear(await lab.step())
    lab.passTo(end)
  }

  /** Presses "Show me" unless the step is complete, and restarts the step if that fails. */
  async finish(index: number): Promise<void> {
    const step = this.#lesson.steps[index]!
    if (this.isDone(step)) return
    this.done.push(`${this.lab.now} show step ${index + 1}`)
    try {
      await playSteps(this.lab, [step], this.#hear)
    } catch (error) {
      if (!(error instanceof StepNeverDone)) throw error
      this.startOvers.push([error.message, ...this.done].join('\n  '))
      await this.recover()
      await this.startAt(index + 1)
    }
  }

  /** Restores all links and nodes, and checks that the cluster recovers from any earlier action. */
  async recover(): Promise<void> {
    const links = [...this.lab.view.cuts.keys()].map(
      (link) => `restore the link from ${link.replace('>', ' to ')}`,
    )
    const does = [
      ...links,
      ...NODES.flatMap((id) => [`resume node ${id}`, `free the disk of node ${id}`]),
    ]
    const step = { title: 'The cluster recovers', does, checks: [] }
    await playSteps(this.lab, [step], this.#hear)
    // A node may still be stopping, or may fail only now because its disk was full.
    for (let round = 0; round < 12; round++) {
      const checks = ['3 nodes are running', 'there is a controller']
      if (checks.every((check) => holds(check, this.lab.view) === true)) return
      for (const node of NODES) await this.act({ do: 'start', node }, 2000)
    }
    assert.fail(`the cluster does not recover: ${JSON.stringify([...this.lab.view.nodes])}`)
  }

  readonly #hear = (event: LabEvent): void => {
    for (const text of this.checker.check(event)) {
      assert.doesNotMatch(text, /undefined|NaN|null|\[object|node -1/i)
    }
  }
}

/**
 * Plays a lesson and returns the learner's `startOvers`. With an even seed the learner makes only
 * ordinary mistakes, and with an odd seed it acts at random. An error lists the actions taken.
 */
export async function learn(lesson: Lesson, seed: number): Promise<string[]> {
  const random = randomOf(seed, 'learner')
  const learner = new Learner(lesson)
  const isWild = seed % 2 === 1
  try {
    await learner.startAt(0)
    for (const [index, { does, checks }] of lesson.steps.entries()) {
      if (checks.length === 0) continue
      const count = randomBelow(random, 2) * (isWild ? 1 + randomBelow(random, MAX_WILD_ACTS) : 1)
      for (let i = 0; i < count; i++) {
        const { view } = learner.lab
        const request = does.length === 0 ? undefined : actOf(oneOf(random, does), view)
        const act = isWild ? anyAct(view, random) : slipOf(request ?? { do: 'nothing' }, random)
        await learner.act(act, oneOf(random, PAUSES_MS))
      }
      await learner.finish(index)
      await learner.act({ do: 'nothing' }, oneOf(random, PAUSES_MS))
    }
    await learner.recover()
  } catch (cause) {
    throw new Error([`seed ${seed}: ${String(cause)}`, ...learner.done].join('\n  '), { cause })
  }
  return learner.startOvers
}

/** Returns a learner in a cluster without a lesson. `setup` continues the line `topic: orders, `. */
export async function freeLearner(setup: string, seed = 1): Promise<Learner> {
  const learner = new Learner(
    readLesson(`# Free\nseed: ${seed % 1e9}\ntopic: orders, ${setup}\n## Play`),
  )
  await learner.startAt(0)
  return learner
}

/** Writes and acts at random. Nodes return soon, which causes more elections than a lesson has. */
export async function playFreely(seed: number): Promise<string[]> {
  const random = randomOf(seed, 'free play')
  const [replicas, min] = oneOf(random, [
    [2, 1],
    [2, 2],
    [3, 1],
    [3, 2],
    [3, 3],
  ])
  const setup = `1 partition, ${replicas} replicas, min.insync.replicas=${min}, unclean.leader.election.enable=${seed % 3 === 0}`
  const learner = await freeLearner(setup, seed)
  const { view } = learner.lab
  for (let i = 0; i < FREE_ACTS; i++) {
    const acks = oneOf(random, ['0', '1', 'all'])
    const node = oneOf(random, NODES)
    const line = oneOf(random, [`write "r${i}" with acks=${acks}`, `start node ${node}`])
    await learner.act(actOf(line, view)!, oneOf(random, [0, 400]))
    await learner.act(anyAct(view, random), oneOf(random, [30, 400, 1500, 3000]))
  }
  return learner.checker.story
}
