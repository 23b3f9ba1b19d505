// One step of a hand-over, run in the launcher: restarts a node on the same directory with another
// program or address, and rolls it back if it does not start. The caller must check that the
// cluster can tolerate the restart.
import type { Clock } from '../../../base/clock.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { removeFile } from '../../../storage/fs/whole-file.ts'
import { kindOf } from '../../../base/failure-kind.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import type { Command } from './control.ts'
import type { ClusterNodes } from './nodes.ts'
import {
  apacheScript,
  type ClusterPlan,
  hostOf,
  logFile,
  programName,
  withHost,
  withProgram,
  writePlan,
} from './plan.ts'

export interface SwapContext {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly directory: string
  readonly nodes: ClusterNodes
  /** Sets the plan with which nodes are started from now on. */
  readonly usePlan: (plan: ClusterPlan) => void
  /** Called if the plan in use could not be written to cluster.json. */
  readonly unwritten: () => void
}

/** A node that is not ready after this time is considered stuck. */
const START_MS = 300_000

/** Swaps the node. Rejects with a StartFailure that says how the node is running now. */
export async function swap(
  on: SwapContext,
  before: ClusterPlan,
  id: number,
  { apache, host }: Pick<Command, 'apache' | 'host'>,
): Promise<void> {
  const { fs, directory, nodes } = on
  const after = host === undefined ? withProgram(before, id, apache) : withHost(before, id, host)
  await nodes.stop(id)
  // Write the plan while the node is stopped, so that either program can take over after a crash.
  const why = tryWritePlan(on, after) ?? (await tryStartNode(on, after, id))
  if (why === undefined) {
    if (after.apache?.[id] === undefined) removeFile(fs, apacheScript(directory, id))
    return
  }
  // Remove the start script, because Apache Kafka ignores Samsa's lock and must not be started on a
  // directory in use.
  if (before.apache?.[id] === undefined) removeFile(fs, apacheScript(directory, id))
  if (tryWritePlan(on, before) !== undefined) on.unwritten()
  const whyNotBack = await tryStartNode(on, before, id)
  const place = (plan: ClusterPlan): string =>
    host === undefined ? `with ${programName(plan.apache?.[id])}` : `at ${hostOf(plan, id)}`
  const now =
    whyNotBack === undefined
      ? `It is running ${place(before)} again.`
      : `Rolling back failed, because the node did not start ${place(before)} either: ` +
        `${whyNotBack} Run 'samsa cluster restart ${id}' to try again.`
  throw new StartFailure(`Node ${id} did not start ${place(after)}: ${why} ${now}`)
}

/** Writes the plan. Returns an error message if that fails, and undefined otherwise. */
export function tryWritePlan(
  { fs, directory }: Pick<SwapContext, 'fs' | 'directory'>,
  plan: ClusterPlan,
): string | undefined {
  try {
    writePlan(fs, directory, plan)
    return undefined
  } catch (error) {
    const code = codeOf(error)
    if (!code) throw error
    return `cannot write to ${directory} (${code === 'ENOSPC' ? 'the disk is full' : code}).`
  }
}

/** Starts the node. Returns an error message if that fails, and undefined otherwise. */
async function tryStartNode(
  { clock, directory, nodes, usePlan }: SwapContext,
  plan: ClusterPlan,
  id: number,
): Promise<string | undefined> {
  usePlan(plan)
  let lateness: string | undefined
  const late = clock.at(clock.monotonic() + START_MS, () => {
    lateness = `it was not ready after ${START_MS / 60_000} minutes; see ${logFile(directory, id)}.`
    // The node may have just exited.
    nodes.kill(id).catch(() => undefined)
  })
  try {
    await nodes.start(id)
    return undefined
  } catch (error) {
    const message = error instanceof StartFailure ? error.message : `${String(error)}.`
    const kind = kindOf(error)
    return lateness ?? (kind?.name === 'node-not-started' ? kind.why : message)
  } finally {
    late.cancel()
  }
}
