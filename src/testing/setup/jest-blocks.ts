// Everything that the fixture needs from the internals of jest-circus. Jest has no public hook for
// the start of an inner block, or for the end of all afterAll hooks.
import { type CircusHook, type CircusNode, jestState } from '../runners/failed-tests.ts'
import { type BlockPath, type Blocks, moveToFront } from './blocks.ts'
import { HOOK_TIMEOUT_MS, type HookedKafka } from './hooks.ts'

type AddHook = (run: () => Promise<void>, timeoutMs?: number) => void

interface JestHooks {
  readonly beforeAll: AddHook
  readonly afterAll: AddHook
  /** The function that the fixture has passed to beforeEach. */
  readonly ownBeforeEach: unknown
  readonly onConcurrentTest: () => void
}

/** Call it while Jest collects the block. It does nothing in the predecessor of jest-circus. */
export function watchJest({ blocks, stop }: HookedKafka, jest: JestHooks): void {
  const block = jestState()?.currentDescribeBlock
  if (block?.hooks === undefined) return
  stop.hasFailedHook = () => (jestState()?.unhandledErrors?.length ?? 0) > 0
  const teardownHook = async (): Promise<void> => blocks.teardownStarts([])
  const stopHook = (): Promise<void> => stop.afterAllHooks()
  jest.afterAll(teardownHook)
  jest.afterAll(stopHook, HOOK_TIMEOUT_MS)
  moveToFront(block.hooks, ({ fn }) => fn === teardownHook)
  moveToFront(block.hooks, ({ fn }) => fn === jest.ownBeforeEach)
  jest.beforeAll(async () => {
    moveToEnd(
      block.hooks!.filter(({ type }) => type === 'afterAll'),
      stopHook,
    )
    stop.defer()
    watchBlock(block, [], blocks, jest.onConcurrentTest)
    blocks.areKnown = true
  })
}

/** Returns the blocks of the running test that are inside `own`. */
export function blocksOfJestTest(own: CircusNode | undefined): BlockPath {
  const path: CircusNode[] = []
  for (let one = jestState()?.currentlyRunningTest?.parent; one && one !== own; one = one.parent)
    path.unshift(one)
  return path
}

function watchBlock(
  block: CircusNode,
  path: BlockPath,
  blocks: Blocks,
  onConcurrent: () => void,
): void {
  const precede = (type: string, fn: () => unknown): void => {
    const first = block.hooks!.find((hook) => hook.type === type)
    if (first !== undefined) block.hooks!.unshift({ ...first, fn, timeout: HOOK_TIMEOUT_MS })
  }
  precede('afterEach', () => blocks.testBodyEnded())
  if (path.length > 0) precede('beforeAll', () => blocks.setUpStarts(path))
  if (path.length > 0) precede('afterAll', () => blocks.teardownStarts(path))
  for (const child of block.children ?? []) {
    const { fn } = child
    if (child.hooks !== undefined) watchBlock(child, [...path, child], blocks, onConcurrent)
    // Jest runs no beforeEach hooks for concurrent tests.
    else if (child.concurrent === true && typeof fn === 'function')
      child.fn = async (): Promise<unknown> => {
        onConcurrent()
        await blocks.concurrentTestStarts(path)
        return fn()
      }
  }
}

/** Jest has listed the running block's hooks already, so their contents move instead. */
function moveToEnd(hooks: readonly CircusHook[], fn: unknown): void {
  const moved = hooks.slice(hooks.findIndex((hook) => hook.fn === fn))
  const contents = moved.map((hook) => ({ ...hook }))
  for (const [at, hook] of moved.entries()) Object.assign(hook, contents[at + 1] ?? contents[0])
}
