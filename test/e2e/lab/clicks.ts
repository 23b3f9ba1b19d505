// Performs lab actions through the page's fields and buttons, as a user would. Runs in a browser.
import type { Action, PollSettings } from '../../../src/addons/lab/acts.ts'

const MAX_MS = 240_000

export const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))
export const find = (query: string) => document.querySelector<HTMLInputElement>(query)

export async function until<Result>(
  what: string,
  look: () => Result,
): Promise<NonNullable<Result>> {
  const end = Date.now() + MAX_MS
  for (;;) {
    const found = look()
    if (found) return found as NonNullable<Result>
    if (Date.now() > end) throw new Error(`nothing came of it: ${what}`)
    await pause(10)
  }
}

/** `onUse` is called with each control just before it is used. */
export const observer: { onUse?: (control: HTMLElement) => void } = {}

export async function click(query: string) {
  const button = await until(query, () => {
    const found = find(query)
    return found?.disabled === true ? null : found
  })
  observer.onUse?.(button)
  button.click()
  await pause(30)
}

async function type(name: string, value: string) {
  const field = await until(`the field ${name}`, () => find(`[name="${name}"]`))
  observer.onUse?.(field)
  field.value = value
  field.dispatchEvent(new Event(field.tagName === 'SELECT' ? 'change' : 'input', { bubbles: true }))
  await pause(20)
}

/** Sets a field that a lesson may hide, as long as the lesson needs only its default value. */
async function choose(name: string, value: string, byDefault: string) {
  if (value !== byDefault || find(`[name="${name}"]`) !== null) await type(name, value)
}

const press = (name: string) => click(`[data-act="${name}"]`)
const open = (name: string) => click(`[data-open="${name}"]`)

export async function speedUp() {
  while (!find('[data-act="faster"]')!.disabled) await click('[data-act="faster"]')
}

export async function setSpeed(speed: string) {
  const now = () => Number.parseFloat(find('.speed')!.textContent!)
  const wanted = Number.parseFloat(speed)
  while (now() !== wanted) await press(now() < wanted ? 'faster' : 'slower')
}

export const secondsNow = () => Number.parseFloat(find('.now')!.textContent!)

/** Waits until the cluster's clock has advanced by `seconds`, or a completed step has paused it. */
export async function letPass(seconds: number) {
  const end = secondsNow() + seconds
  await until('time to pass', () => secondsNow() >= end || find('.time-paused'))
}

async function write(act: Extract<Action, { readonly do: 'write' }>) {
  await choose('key', act.key ?? '', '')
  if (find('[name="topic"]') !== null) await type('topic', act.topic)
  await choose('acks', act.acks, 'all')
  if (act.value === null) await click('[name="deletes"]')
  else await type('value', act.value)
  if (act.transaction !== undefined) await type('transaction', act.transaction)
  else if (find('[name="transaction"]') !== null) await type('transaction', '')
  await press('write')
}

/** Writes the records while the lab is paused, so that they share a batch. */
async function writeAtOnce({ more = [], ...act }: Extract<Action, { readonly do: 'write' }>) {
  await press('play')
  for (const value of [act.value, ...more]) await write({ ...act, value })
  await press('play')
}

async function tick(name: string, isWanted: boolean) {
  const box = await until(`the box ${name}`, () => find(`[name="${name}"]`))
  if (box.checked !== isWanted) await click(`[name="${name}"]`)
}

async function flow({ everyMs, hasHotKey }: Extract<Action, { readonly do: 'flow' }>) {
  if (everyMs === 0) return find('[data-act="stop writing"]')?.click()
  if (find('[data-act="flow"]') !== null) await press('flow')
  const field = await until('the steady producer', () => find('[name="every-ms"]'))
  if (field.value !== String(everyMs)) await type('every-ms', String(everyMs))
  if (hasHotKey || find('[name="hot-key"]') !== null) await tick('hot-key', hasHotKey)
}

async function setPace({ workMs, pollRecords, pollIntervalMs }: Partial<PollSettings>) {
  if (workMs !== undefined) await type('work-ms', String(workMs))
  if (pollRecords !== undefined) await type('poll-records', String(pollRecords))
  if (pollIntervalMs !== undefined) await type('poll-interval', String(pollIntervalMs))
}

async function consume(act: Extract<Action, { readonly do: 'consume' }>) {
  await open('consumer')
  await type('group', act.group)
  await choose('commits', act.commits, 'after')
  if (find('.panel summary') !== null) await click('.panel summary')
  await setPace(act)
  await choose('protocol', act.protocol ?? 'classic', 'classic')
  await choose('starts-at', act.startsAt ?? 'earliest', 'earliest')
  await choose(
    'isolation',
    act.onlyCommitted ? 'read_committed' : 'read_uncommitted',
    'read_committed',
  )
  if (act.worksAside === true) await tick('aside', true)
  await press('consume')
}

async function doToGroup(act: Extract<Action, { readonly do: 'tune' | 'rewind' | 'dismiss' }>) {
  // A lesson may dismiss the members of a group that has none.
  const members = `.members:has([data-group="${act.group}"]) .client:not(.gone)`
  if (act.do === 'dismiss' && find(members) === null) return
  await open(`group ${act.group}`)
  if (act.do === 'tune') await setPace(act)
  await press(act.do)
}

/** Drops a Produce response by clicking it while it is in flight. */
async function lose() {
  await click('.message.reply[title^="Produce"]')
  await press('lose')
  await press('play')
}

export async function doAct(act: Action) {
  switch (act.do) {
    case 'write':
      return act.more === undefined ? write(act) : writeAtOnce(act)
    case 'nothing':
      return
    case 'flow':
      return flow(act)
    case 'tune':
    case 'rewind':
    case 'dismiss':
      return doToGroup(act)
    case 'seek':
      await open(`seek ${act.name}`)
      await type('seek-to', act.to)
      await type('seek-in', act.partition ?? '')
      return press('seek')
    case 'grow':
      await open(`settings ${act.topic}`)
      await type('partitions', String(act.partitions))
      return press('grow')
    case 'lose':
      return lose()
    case 'consume':
      return consume(act)
    case 'stream':
      await open('stream')
      await type('makes', act.makes)
      await type('stream-from', act.from)
      await type('stream-to', act.to)
      return press('stream')
    case 'create':
      await open('new topic')
      await type('topic-name', act.topic)
      await type('partitions', String(act.partitions))
      await type('replicas', String(act.replicas))
      return press('create')
    case 'set':
      await open(`settings ${act.topic ?? '*'}`)
      await type('setting', act.name)
      await type('setting-value', act.value)
      return press('set')
    case 'cut':
    case 'mend':
      await open(`node ${act.from}`)
      return press(`${act.do} ${act.from} ${act.to}`)
    case 'find':
      if (find('[name="directory"]') === null) await press(`disk ${act.node}`)
      await type('directory', act.partition)
      await type('offset', String(act.offset))
      return press('find')
    case 'tear':
    case 'power':
    case 'stop':
    case 'fill':
    case 'free':
      await open(`node ${act.node}`)
      return press(`${act.do} ${act.node}`)
    case 'start':
      // A lesson may start a node that is already running.
      if (find(`.node.down[data-node="${act.node}"]`) === null) return
      return press(`start ${act.node}`)
    case 'pause':
      // A lesson may pause a node that is already paused.
      if (find(`.node.paused[data-node="${act.node}"]`) !== null) return
      return press(`pause ${act.node}`)
    case 'clean':
      return press('clean')
    default: {
      const { do: name, ...rest } = act
      return press([name, ...Object.values(rest)].join(' '))
    }
  }
}
