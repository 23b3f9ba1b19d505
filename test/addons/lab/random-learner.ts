// Runs in the page of the lab: a learner who clicks and types whatever the page offers, and then
// wants to go on. Each seed is one lesson, which has to come to its end.
import { click, find, pause, secondsNow, speedUp, until } from './clicks.ts'

/** In one step, and in one lesson: *The whole lesson again* is among them. */
const MAX_MISTAKES = 12
const MAX_TOTAL_MISTAKES = 50
/** Of the cluster: longer than the page takes to offer a way on. */
const PATIENCE_SECONDS = 25
const TEXTS = ['', ' ', 'coffee', 'tea', 'anna', 'orders', 'readers', '0', '1', '3', '-1', '1e99']
const ODD_TEXTS = ['compact', 'true', '__proto__', '..', '<b>"ä😀', '{1} $&', 'x'.repeat(300)]
const KEYS = [' ', 'ArrowLeft', 'ArrowRight', 'n', 'p', 'Escape']
/** Full screen needs a real click, and a link opens another page. */
const OFFERED = ':is(button, input, select, summary):not(:disabled, [data-act="full screen"])'
const PARTS = ['.clients', '.clients', '.nodes', '.nodes', '.topic-bar', '.lab']

export interface Outcome {
  readonly lesson: number
  readonly slips: number
  /** Steps for which the page had to offer another way on. */
  readonly deadEnds: number
  readonly why?: string
}

const errors: string[] = []
addEventListener('error', ({ message }) => errors.push(message))
addEventListener('unhandledrejection', ({ reason }) => errors.push(String(reason?.stack ?? reason)))
// main.ts lets the worker report here.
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

/** The same numbers for a seed; the moments at which the page takes them differ. */
function chanceOf(seed: number) {
  let state = Math.imul(seed, 0x9e3779b1)
  return (count: number) => {
    state = Math.imul(state, 1664525) + 1013904223
    return Math.floor(((state >>> 0) / 2 ** 32) * count)
  }
}

const stepNow = () => Number(find('.lesson')?.dataset['step'])
const isDone = () => find('.lesson')?.dataset['done'] === 'true'

/** What is wrong whatever a learner has done. */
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
  // What has just been opened is looked at first.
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

/** As a mouse does: open panels close. */
function press(element: HTMLElement) {
  element.dispatchEvent(new MouseEvent('mousedown', { bubbles: true }))
  element.click()
}

/** A slip may have led to another lesson. */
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

/** false: the page says that the step may never end, or there is nothing to show and it does not. */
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
  // The step may come to its end at any moment, and then nothing is left to skip.
  await click('[data-open="start over"]')
  find('.panel [data-act="skip"]')?.click()
  press(document.body)
  await arrive()
  if (!isDone()) throw new Error('the step is not done after it was skipped')
}

/** false at the end of the lesson. */
async function goOn(): Promise<boolean> {
  if (find('[data-act="next"]') === null) return false
  const step = stepNow()
  await click('[data-act="next"]')
  await until('the next step', () => look() && stepNow() === step + 1)
  return true
}
