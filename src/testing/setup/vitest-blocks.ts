// Everything that the fixture needs from the hook lists of Vitest, which has no hook for the start
// of an inner block. The order within each list depends on `sequence.hooks`.
import type { BlockStop } from './block-stop.ts'
import type { BlockPath } from './blocks.ts'
import { HOOK_TIMEOUT_MS, type HookedKafka } from './hooks.ts'
import type { RunningTests } from './running-tests.ts'

type Hook = (...args: unknown[]) => unknown
type HookType = 'beforeAll' | 'beforeEach' | 'afterEach' | 'afterAll'

/** Vitest 4.1 added the hooks that run around the others. */
export type VitestHooks = Record<HookType, Hook[]> & { aroundAll?: Hook[]; aroundEach?: Hook[] }

/** A file, describe block or test. */
export interface VitestTask {
  readonly concurrent?: boolean | undefined
  readonly tasks?: readonly VitestTask[]
  readonly result?:
    | {
        readonly state: string
        readonly duration?: number | undefined
        readonly errors?: readonly unknown[] | undefined
      }
    | undefined
}

interface VitestWatcher extends HookedKafka {
  readonly tests: RunningTests
  readonly hooksOf: (suite: VitestTask) => VitestHooks | undefined
  readonly startTest: (test: VitestTask) => Promise<void>
}

/** Call it when the suite starts that has called `useKafka`. Returns the blocks of each test. */
export function watchVitest(
  suite: VitestTask,
  watcher: VitestWatcher,
): WeakMap<VitestTask, BlockPath> {
  const paths = new WeakMap<VitestTask, BlockPath>()
  const hooks = watcher.hooksOf(suite)
  watcher.stop.hasFailedHook = () => hasFailedHook(suite)
  if (!Array.isArray(hooks?.beforeEach)) return paths
  const startTest = (context: unknown) =>
    watcher.startTest((context as { readonly task: VitestTask }).task)
  if (hooks.aroundEach === undefined) hooks.beforeEach.unshift(startTest)
  else hooks.aroundEach.unshift(aroundHook(startTest))
  watchSuite(suite, [], false, { ...watcher, paths })
  watcher.blocks.areKnown = true
  return paths
}

/**
 * For Vitest before 4.1, which skips the remaining hooks after a failure. A function that beforeAll
 * returns still runs after the stop, because nothing would follow it if it timed out.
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

/** `isShared` is true inside concurrent blocks, which share one set-up with their siblings. */
function watchSuite(
  suite: VitestTask,
  path: BlockPath,
  isShared: boolean,
  watcher: VitestWatcher & { readonly paths: WeakMap<VitestTask, BlockPath> },
): void {
  const { blocks } = watcher
  const hooks = watcher.hooksOf(suite)!
  hooks.afterEach = hooks.afterEach.map(precededBy(() => blocks.testBodyEnded()))
  hooks.afterAll = hooks.afterAll.map(precededBy(() => blocks.teardownStarts(path)))
  if (path.length > 0) watchSetUp(suite, path, watcher)
  const concurrent = [...path, {}]
  for (const child of suite.tasks ?? []) {
    if (child.tasks === undefined) watcher.paths.set(child, path)
    else if (isShared) watchSuite(child, path, true, watcher)
    else if (child.concurrent === true) watchSuite(child, concurrent, true, watcher)
    else watchSuite(child, [...path, child], false, watcher)
  }
}

function watchSetUp(
  suite: VitestTask,
  path: BlockPath,
  { hooksOf, tests, blocks }: VitestWatcher,
): void {
  const hooks = hooksOf(suite)!
  const hasAroundAll = (hooks.aroundAll?.length ?? 0) > 0
  if (hooks.beforeAll.length === 0 && !hasAroundAll) return
  let hasEnded = false
  let started: Promise<void> | undefined
  const isRunning = (): boolean => !hasEnded && suite.result?.state === 'run'
  const start = (): Promise<void> => (started ??= tests.startSetUp(suite, isRunning, path, blocks))
  if (hasAroundAll) hooks.aroundAll!.unshift(aroundHook(start))
  hooks.beforeAll = [...hooks.beforeAll.map(precededBy(start)), () => void (hasEnded = true)]
}

/** Vitest keeps a hook's timeout and location in its properties. */
function precededBy(run: () => unknown): (hook: Hook) => Hook {
  return (hook) =>
    Object.assign(async (...args: unknown[]) => {
      await run()
      return hook(...args)
    }, hook)
}

function aroundHook(before: (context: unknown) => Promise<void>): Hook {
  const hook: Hook = async (run, context) => {
    await before(context)
    await (run as () => Promise<void>)()
  }
  return Object.assign(hook, { [Symbol.for('VITEST_AROUND_TIMEOUT')]: HOOK_TIMEOUT_MS })
}

/** A suite has errors of its own if one of its hooks has failed. */
function hasFailedHook({ result, tasks }: VitestTask): boolean {
  return tasks !== undefined && ((result?.errors?.length ?? 0) > 0 || tasks.some(hasFailedHook))
}
