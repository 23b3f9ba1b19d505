// Makes each runner stop the broker after all afterAll hooks of a block, even if one of them throws
// or times out. Only Vitest 4.1 has a public way to do that. Each function here therefore checks
// the internals that it needs, and leaves the stop to the fixture's own hook if they are missing.
import { keepAliveAlarm } from '../../../base/clock.ts'
import type { CircusNode } from '../runners/failed-tests.ts'
import type { BlockStop } from './block-stop.ts'

/**
 * Jest runs every afterAll hook, whatever fails, so `stopHook` only has to come last. Call this in a
 * beforeAll hook. Jest has listed the block's hooks by then, so their contents move instead.
 */
export function stopLateInJest(
  stop: BlockStop,
  block: CircusNode | undefined,
  stopHook: unknown,
): void {
  const hooks = block?.hooks?.filter(({ type }) => type === 'afterAll') ?? []
  const index = hooks.findIndex(({ fn }) => fn === stopHook)
  if (index < 0) return
  const moved = hooks.slice(index)
  const contents = moved.map((hook) => ({ ...hook }))
  for (const [at, hook] of moved.entries()) Object.assign(hook, contents[at + 1] ?? contents[0])
  stop.defer()
}

const NODE_FILE_ENDED =
  'It stopped with the top-level after hooks, which node:test runs as soon as the tests declared ' +
  'so far have ended. Do not await test(), or anything else between two tests.'

/** Unlike those of other runners, a hook of node:test has no timeout by default. */
const NODE_HOOKS_MS = 20_000

/** A file, describe block or test. */
interface NodeBlock {
  /** Null for a file. */
  readonly parent?: unknown
  readonly subtests?: readonly NodeBlock[]
  readonly error?: { readonly failureType?: string } | null
  runHook?: (type: string, ...rest: unknown[]) => Promise<void>
}

interface NodeHook {
  readonly parentTest?: NodeBlock | null
}

/** node:test runs all after hooks of a block in one call. `hook` is any hook of that block. */
export function stopLateInNode(stop: BlockStop, hook: NodeHook): void {
  const block = hook.parentTest
  if (typeof block?.runHook !== 'function') return
  const runHook = block.runHook.bind(block)
  const reason = block.parent === null ? NODE_FILE_ENDED : undefined
  block.runHook = (type, ...rest) => {
    if (type !== 'after') return runHook(type, ...rest)
    stop.defer()
    stop.hasFailedHook = () => hasFailedNodeHook(block)
    const noteFailure = (error: unknown): never => {
      stop.hasFailedHook = () => true
      throw error
    }
    const alarm = keepAliveAlarm(NODE_HOOKS_MS, () => stop.duringSlowHooks(NODE_HOOKS_MS))
    return runHook(type, ...rest)
      .catch(noteFailure)
      .finally(() => alarm.cancel())
      .finally(() => stop.afterAllHooks(reason))
  }
}

function hasFailedNodeHook({ error, subtests = [] }: NodeBlock): boolean {
  return error?.failureType === 'hookFailed' || subtests.some(hasFailedNodeHook)
}

export interface MochaSuite {
  readonly suites?: readonly MochaSuite[]
  afterEach?(run: () => Promise<void>): void
  getHooks?(type: 'afterAll'): readonly MochaHook[] | undefined
}

export interface MochaHook {
  readonly fn?: unknown
  /** Whether the hook has called `this.skip()`, which Mocha treats as a failure. */
  readonly pending?: boolean
  readonly state?: string
  run(done: (error?: unknown) => void): void
}

/** Mocha skips the remaining hooks after a failure. `ownHook` is the fixture's afterAll hook. */
export function stopLateInMocha(stop: BlockStop, suite: MochaSuite, ownHook: unknown): void {
  const hooks = suite.getHooks?.('afterAll') ?? []
  if (!hooks.some(({ fn }) => fn === ownHook)) return
  if (hooks.some((hook) => typeof hook.run !== 'function')) return
  const last = hooks.at(-1)
  for (const hook of hooks) {
    const run = hook.run.bind(hook)
    hook.run = (done) =>
      run((error) => {
        if (!error && !hook.pending && hook !== last) return done()
        stop.hasFailedHook = () => Boolean(error) || hasFailedMochaHook(suite)
        void stop.afterAllHooks().then(
          () => done(error),
          (failure: unknown) => done(error ?? failure),
        )
      })
  }
  stop.defer()
}

function hasFailedMochaHook(suite: MochaSuite): boolean {
  const hasFailed = suite.getHooks?.('afterAll')?.some(({ state }) => state === 'failed')
  return hasFailed === true || (suite.suites ?? []).some(hasFailedMochaHook)
}

export interface VitestHooks {
  afterAll?: ((...args: unknown[]) => unknown)[]
}

/**
 * For Vitest before 4.1, which skips the remaining hooks after a failure. Their order depends on
 * `sequence.hooks`. A function that beforeAll returns still runs after the stop, because nothing
 * would follow it if it timed out.
 */
export function stopLateInOlderVitest(stop: BlockStop, hooks: VitestHooks | undefined): void {
  if (!Array.isArray(hooks?.afterAll)) return
  let remaining = hooks.afterAll.length
  hooks.afterAll = hooks.afterAll.map((hook) => async (...args) => {
    try {
      await hook(...args)
      remaining--
    } catch (error) {
      remaining = 0
      throw error
    } finally {
      if (remaining <= 0) await stop.afterAllHooks()
    }
  })
  stop.defer()
}
