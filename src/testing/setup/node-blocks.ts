// Everything that the fixture needs from the internals of node:test, which has no public hook for
// the start of an inner block, or for the end of all after hooks.
import { keepAliveAlarm } from '../../../base/clock.ts'
import type { BlockStop } from './block-stop.ts'
import { type BlockPath, moveToFront } from './blocks.ts'
import type { HookedKafka } from './hooks.ts'
import type { RunningTests } from './running-tests.ts'

const FILE_ENDED =
  'It stopped with the top-level after hooks, which node:test runs as soon as the tests declared ' +
  'so far have ended. Do not await test(), or anything else between two tests.'

/** Unlike those of other runners, a hook of node:test has no timeout by default. */
const AFTER_HOOKS_MS = 20_000

/** node:test runs all hooks of a type in one call. */
type RunHooks = (type: string, ...rest: unknown[]) => Promise<void>

type HookBody = (this: unknown, ...args: unknown[]) => unknown

/** A file, describe block or test. */
interface NodeBlock {
  /** Null for a file. */
  readonly parent?: unknown
  readonly concurrency?: number
  readonly reportedType?: string
  readonly subtests?: readonly NodeBlock[]
  readonly error?: { readonly failureType?: string } | null
  readonly hooks?: Readonly<Record<string, { readonly fn?: unknown }[] | undefined>>
  runHook?: RunHooks
  createSubtest?: (...args: unknown[]) => NodeBlock
  createHook?: (type: string, run: HookBody, ...rest: unknown[]) => unknown
}

export interface NodeHook {
  readonly parentTest?: NodeBlock | null
}

interface NodeWatcher extends HookedKafka {
  readonly tests: RunningTests
  /** The function that the fixture has passed to beforeEach. */
  readonly ownBeforeEach: unknown
}

/** `hook` is any hook of the block that has called `useKafka`. */
export function watchNode({ parentTest: block }: NodeHook, watcher: NodeWatcher): void {
  if (typeof block?.runHook !== 'function' || typeof block.createSubtest !== 'function') return
  const runHooks = block.runHook.bind(block)
  block.runHook = (type, ...rest) =>
    type === 'after'
      ? stopAfter(() => runHooks(type, ...rest), block, watcher.stop)
      : runHooks(type, ...rest)
  watchBlock(block, { path: [], isShared: false }, watcher)
  if (block.parent === null) startBeforeHooks(block, () => watcher.kafka.start())
  watcher.blocks.areKnown = true
}

/** node:test runs each top-level before hook as soon as it is declared. */
function startBeforeHooks(file: NodeBlock, start: () => Promise<void>): void {
  const createHook = file.createHook?.bind(file)
  if (createHook === undefined) return
  file.createHook = (type, run, ...rest) => {
    // A hook that takes a callback must not return a promise.
    if (type !== 'before' || run.length > 1) return createHook(type, run, ...rest)
    const afterStart: HookBody = function (...args) {
      return start().then(() => run.apply(this, args))
    }
    return createHook(type, afterStart, ...rest)
  }
}

interface Place {
  readonly path: BlockPath
  /** Whether the block runs at the same time as its siblings, which then share one set-up. */
  readonly isShared: boolean
}

function watchBlock(block: NodeBlock, place: Place, watcher: NodeWatcher): void {
  const { path } = place
  const { blocks, tests } = watcher
  const concurrent: Place = { path: [...path, {}], isShared: true }
  const placeOf = (child: NodeBlock): Place => {
    if (place.isShared) return place
    return (block.concurrency ?? 1) > 1 ? concurrent : { path: [...path, child], isShared: false }
  }
  const watch = (child: NodeBlock): NodeBlock => {
    if (child.reportedType === 'suite') watchBlock(child, placeOf(child), watcher)
    return child
  }
  for (const child of block.subtests ?? []) watch(child)
  // node:test may still be declaring the blocks.
  const createSubtest = block.createSubtest!.bind(block)
  block.createSubtest = (...args) => watch(createSubtest(...args))

  const runHooks = block.runHook!.bind(block)
  let setUp: Promise<void> | undefined
  block.runHook = (type, ...rest) => {
    const run = (): Promise<void> => runHooks(type, ...rest)
    if (type === 'beforeEach') {
      blocks.ofTest = path
      moveToFront(block.hooks?.[type], ({ fn }) => fn === watcher.ownBeforeEach)
    }
    if (type === 'afterEach') blocks.testBodyEnded()
    if (type === 'after') blocks.teardownStarts(path)
    const startsSetUp = type === 'before' && path.length > 0 && Boolean(block.hooks?.[type]?.length)
    if (!startsSetUp) return run()
    let isRunning = true
    setUp ??= tests
      .startSetUp(block, () => isRunning, path, blocks)
      .then(run)
      .finally(() => (isRunning = false))
    return setUp
  }
}

function stopAfter(
  runHooks: () => Promise<void>,
  block: NodeBlock,
  stop: BlockStop,
): Promise<void> {
  stop.defer()
  stop.hasFailedHook = () => hasFailedHook(block)
  const noteFailure = (error: unknown): never => {
    stop.hasFailedHook = () => true
    throw error
  }
  const alarm = keepAliveAlarm(AFTER_HOOKS_MS, () => stop.duringSlowHooks(AFTER_HOOKS_MS))
  return runHooks()
    .catch(noteFailure)
    .finally(() => alarm.cancel())
    .finally(() => stop.afterAllHooks(block.parent === null ? FILE_ENDED : undefined))
}

function hasFailedHook({ error, subtests = [] }: NodeBlock): boolean {
  return error?.failureType === 'hookFailed' || subtests.some(hasFailedHook)
}
