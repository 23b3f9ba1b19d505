// Everything that the fixture needs from Mocha's suites. Mocha has public methods that add hooks,
// but none that changes their order, and it skips the remaining afterAll hooks after a failure.
import type { BlockStop } from './block-stop.ts'
import { type BlockPath, type Blocks, moveToFront } from './blocks.ts'

type HookType = 'beforeAll' | 'beforeEach' | 'afterEach' | 'afterAll'
type Run = () => Promise<void>

export interface MochaSuite extends Partial<Record<HookType, (run: Run) => void>> {
  readonly parent?: MochaSuite
  readonly suites?: readonly MochaSuite[]
  getHooks?(type: HookType): MochaHook[] | undefined
}

interface MochaHook {
  readonly fn?: unknown
  /** Whether the hook has called `this.skip()`, which Mocha treats as a failure. */
  readonly pending?: boolean
  readonly state?: string
  run(done: (error?: unknown) => void): void
}

interface MochaWatcher {
  readonly blocks: Blocks
  readonly stop: BlockStop
  /** The functions that the fixture has passed to Mocha's beforeEach and after. */
  readonly ownBeforeEach: unknown
  readonly ownAfterAll: unknown
  /** Returns the hook that precedes the set-up of the last of these blocks. */
  readonly setUpHook: (path: BlockPath) => Run
}

/** Call it in a beforeAll hook of the suite. It does nothing in another runner. */
export function watchMocha(suite: MochaSuite, watcher: MochaWatcher): void {
  const afterAll = suite.getHooks?.('afterAll') ?? []
  if (!afterAll.some(({ fn }) => fn === watcher.ownAfterAll)) return
  if (afterAll.some((hook) => typeof hook.run !== 'function')) return
  moveToFront(suite.getHooks?.('beforeEach'), ({ fn }) => fn === watcher.ownBeforeEach)
  watchSuite(suite, [], watcher)
  stopAfter(afterAll, suite, watcher.stop)
  watcher.blocks.areKnown = true
}

/** Returns a test's suite and those around it that are inside `own`. */
export function blocksOfMochaTest(parent: MochaSuite | undefined, own: MochaSuite): BlockPath {
  return parent === undefined || parent === own
    ? []
    : [...blocksOfMochaTest(parent.parent, own), parent]
}

function watchSuite(suite: MochaSuite, path: BlockPath, watcher: MochaWatcher): void {
  const precede = (type: HookType, run: Run): void => {
    if ((suite.getHooks?.(type)?.length ?? 0) === 0) return
    suite[type]?.(run)
    moveToFront(suite.getHooks?.(type), ({ fn }) => fn === run)
  }
  if (path.length > 0) precede('beforeAll', watcher.setUpHook(path))
  precede('afterEach', async () => watcher.blocks.testBodyEnded())
  precede('afterAll', async () => watcher.blocks.teardownStarts(path))
  for (const child of suite.suites ?? []) watchSuite(child, [...path, child], watcher)
}

function stopAfter(hooks: readonly MochaHook[], suite: MochaSuite, stop: BlockStop): void {
  const last = hooks.at(-1)
  for (const hook of hooks) {
    const run = hook.run.bind(hook)
    hook.run = (done) =>
      run((error) => {
        if (!error && !hook.pending && hook !== last) return done()
        stop.hasFailedHook = () => Boolean(error) || hasFailedHook(suite)
        void stop.afterAllHooks().then(
          () => done(error),
          (failure: unknown) => done(error ?? failure),
        )
      })
  }
  stop.defer()
}

function hasFailedHook(suite: MochaSuite): boolean {
  const hasFailed = suite.getHooks?.('afterAll')?.some(({ state }) => state === 'failed')
  return hasFailed === true || (suite.suites ?? []).some(hasFailedHook)
}
