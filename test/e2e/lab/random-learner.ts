// Simulates a learner who clicks and types at random, and then tries to continue the lesson. Each
// seed selects one lesson, which must be completed. Runs in the lab page.
import { click, find, pause, secondsNow, speedUp, until } from './clicks.ts'

/**
 * Limits per step and per lesson. The second is needed because a mistake can restart the lesson.
 */
const MAX_MISTAKES = 12
const MAX_TOTAL_MISTAKES = 50
/** In simulated time. It is longer than the page takes to report that a step is stuck. */
const PATIENCE_SECONDS = 25
const TEXTS = ['', ' ', 'coffee', 'tea', 'anna', 'orders', 'readers', '0', '1', '3', '-1', '1e99']
const ODD_TEXTS = ['compact', 'true', '__proto__', '..', '<b>"ä😀', '{1} $&', 'x'.repeat(300)]
const KEYS = [' ', 'ArrowLeft', 'ArrowRight', 'n', 'p', 'Escape']
/** Excludes full screen, which needs a real click, and links, which open another page. */
const OFFERED = ':is(button, input, select, summary):not(:disabled, [data-act="full screen"])'
const PARTS = ['.clients', '.clients', '.nodes', '.nodes', '.topic-bar', '.lab']

export interface Outcome {
  readonly lesson: number
  readonly slips: number
  /** The number of steps that got stuck and had to be restarted or skipped. */
  readonly deadEnds: number
  readonly why?: string
}

const errors: string[] = []
addEventListener('error', ({ message }) => errors.push(message))
addEventListener('unhandledrejection', ({ reason }) => errors.push(String(reason?.stack ?? reason)))
// main.ts makes the worker report its unhandled rejections on this channel.
new BroadcastChannel('errors').addEventListener('message', ({ data }) => errors.push(data))

export async function learn(seed: number, lessons: number): Promise<Outcome> {
  const below = chanceOf(seed)
  const outcome = { lesson: seed % lessons, slips: 0, deadEnds: 0 }
  const done: string[] = []
  errors.length = 0
  try {
    await open(outcome.lesson)
    await startOver(stepNow() > 0 ? 'lesson again' : 'step again')
    do {
      const slips = Math.min(below(MAX_MISTAKES), MAX_TOTAL_MISTAKES - outcome.slips)
      for (let i = 0; i < slips; i++, outcome.slips++) {
        done.push(await slip(below))
        await pause(below(4) === 0 ? below(400) : 20)
        look()
      }
      await open(outcome.lesson)
      if (!(await finishStep())) {
        outcome.deadEnds++
        await leaveDeadEnd(below(2) === 0)
      }
    } while (await goOn())
    return outcome
  } catch (error) {
    find('[data-act="share"]')?.click()
    const where = `step ${stepNow() + 1}, after ${done.slice(-8).join(', ')}`
    return { ...outcome, why: `${error.message} (${where}) ${location.hash}` }
  }
}

/** Returns a seeded random number generator. Runs still vary, because the page's timing does. */
function chanceOf(seed: number) {
  let state = Math.imul(seed, 0x9e3779b1)
  return (count: number) => {
    state = Math.imul(state, 1664525) + 1013904223
    return Math.floor(((state >>> 0) / 2 ** 32) * count)
  }
}

const stepNow = () => Number(find('.lesson')?.dataset['step'])
const isDone = () => find('.lesson')?.dataset['done'] === 'true'

/** Throws if the page shows a problem that no action of a learner may cause. */
function look(): true {
  const failure = find('.failure pre')?.textContent ?? errors[0]
  if (failure !== undefined) throw new Error(failure)
  const text = find('.lab')!.textContent!
  const at = text.search(/undefined|NaN|\[object/)
  if (at >= 0) throw new Error(`the page says: ${text.slice(Math.max(0, at - 40), at + 50)}`)
  if (document.documentElement.scrollWidth > innerWidth) throw new Error('a bar sideways')
  return true
}

async function slip(below: (count: number) => number): Promise<string> {
  const any = <Item>(items: readonly Item[]) => items[below(items.length)]!
  if (below(12) === 0) {
    const key = any(KEYS)
    document.body.dispatchEvent(new KeyboardEvent('keydown', { key, bubbles: true }))
    return `key ${key}`
  }
  const offeredIn = (part: string) =>
    [...document.querySelectorAll<HTMLInputElement>(`${part} ${OFFERED}`)].filter(
      (one) => one.offsetParent !== null,
    )
  // Prefer the controls of an open panel.
  const [near, all] = [offeredIn(any(PARTS)), offeredIn('.lab')]
  const opened = below(5) === 0 ? [] : offeredIn('.panel')
  const control = any([opened, near, all].find((list) => list.length > 0)!)
  const name =
    control.dataset['act'] ?? control.dataset['open'] ?? (control.name || control.className)
  if (control instanceof HTMLSelectElement) control.selectedIndex = below(control.length)
  else if (control.type === 'range') control.value = String((Number(control.max) * below(100)) / 99)
  else if (['text', 'search', 'number'].includes(control.type)) {
    control.value = any(below(4) === 0 ? ODD_TEXTS : TEXTS)
  } else {
    press(control)
    return name
  }
  for (const kind of ['input', 'change']) control.dispatchEvent(new Event(kind, { bubbles: true }))
  await pause(10)
  if (below(2) === 0) control.form?.querySelector<HTMLElement>('[type=submit]')?.click()
  return `${name}=${control.value.slice(0, 12)}`
}

/** Sends mousedown before the click, as a real mouse does, so that open panels close. */
function press(element: HTMLElement) {
  element.dispatchEvent(new MouseEvent('mousedown', { bubbles: true }))
  element.click()
}

/** Selects the lesson, because a random action may have switched to another one. */
async function open(lesson: number) {
  press(document.body)
  await pause(20)
  const choice = find('[name="lesson"]')!
  if (choice.value !== String(lesson)) {
    choice.value = String(lesson)
    choice.dispatchEvent(new Event('change', { bubbles: true }))
  }
  await arrive()
}

async function arrive() {
  await pause(30)
  await until('the cluster', () => look() && find('.node') && !find('.caption progress'))
}

async function startOver(how: string) {
  await click('[data-open="start over"]')
  await click(`.panel [data-act="${how}"]`)
  await arrive()
}

/**
 * Tries to complete the step. Returns false if the page reports that the step is stuck, or if the
 * step has no "Show me" button and does not complete in time.
 */
async function finishStep(): Promise<boolean> {
  if (isDone()) return true
  await speedUp()
  if (find('[data-act="play"]')!.dataset['playing'] !== 'true') await click('[data-act="play"]')
  const show = find('[data-act="show"]')
  show?.click()
  const end = secondsNow() + PATIENCE_SECONDS
  await until('time to pass', () => look() && (isDone() || find('.stuck') || secondsNow() > end))
  if (!isDone() && show !== null && find('.stuck') === null) throw new Error('no way on is offered')
  return isDone()
}

async function leaveDeadEnd(triesAgain: boolean) {
  if (triesAgain) {
    await startOver('step again')
    if (await finishStep()) return
    throw new Error(`Show me does not end a fresh step: ${find('.checks')?.textContent}`)
  }
  // The step may complete at any moment, which removes the button that skips it.
  await click('[data-open="start over"]')
  find('.panel [data-act="skip"]')?.click()
  press(document.body)
  await arrive()
  if (!isDone()) throw new Error('the step is not done after it was skipped')
}

/** Moves to the next step. Returns false at the end of the lesson. */
async function goOn(): Promise<boolean> {
  if (find('[data-act="next"]') === null) return false
  const step = stepNow()
  await click('[data-act="next"]')
  await until('the next step', () => look() && stepNow() === step + 1)
  return true
}
