// One step of a hand-over, in the launcher: a node stops and continues its directory with another
// program or at another address. Where that does not start, the node is put back. Whether the
// cluster can spare the node is the caller's affair.
import type { Clock } from '../../../base/clock.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { removeFile } from '../../../storage/fs/whole-file.ts'
import { StartFailure } from '../../config/start-failure.ts'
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

export interface Swapping {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly directory: string
  readonly nodes: ClusterNodes
  /** The plan by which nodes start from now on. */
  readonly usePlan: (plan: ClusterPlan) => void
  /** cluster.json could not be given the plan by which they start. */
  readonly unwritten: () => void
}

/** A start that takes longer waits for something that does not come. */
const START_MS = 300_000

/** Rejects with StartFailure, which says what runs the node now. */
export async function swap(
  on: Swapping,
  before: ClusterPlan,
  id: number,
  { apache, host }: Pick<Command, 'apache' | 'host'>,
): Promise<void> {
  const { fs, directory, nodes } = on
  const after = host === undefined ? withProgram(before, id, apache) : withHost(before, id, host)
  await nodes.stop(id)
  // The plan is written while no program has the directory: after a crash either may continue it.
  const why = written(on, after) ?? (await started(on, after, id))
  if (why === undefined) {
    if (after.apache?.[id] === undefined) removeFile(fs, apacheScript(directory, id))
    return
  }
  // Apache Kafka does not see Samsa's lock: no script may invite it to a directory in use.
  if (before.apache?.[id] === undefined) removeFile(fs, apacheScript(directory, id))
  if (written(on, before) !== undefined) on.unwritten()
  const whyNotBack = await started(on, before, id)
  const place = (plan: ClusterPlan): string =>
    host === undefined ? `with ${programName(plan.apache?.[id])}` : `at ${hostOf(plan, id)}`
  const now =
    whyNotBack === undefined
      ? `It runs ${place(before)} again.`
      : `It does not run ${place(before)} either: ${whyNotBack} samsa cluster restart ${id} tries again.`
  throw new StartFailure(`Node ${id} did not start ${place(after)}: ${why} ${now}`)
}

/** undefined, or why the plan could not be written. */
export function written(
  { fs, directory }: Pick<Swapping, 'fs' | 'directory'>,
  plan: ClusterPlan,
): string | undefined {
  try {
    writePlan(fs, directory, plan)
    return undefined
  } catch (error) {
    const code = codeOf(error)
    if (!code) throw error
    return `${directory} cannot be written (${code === 'ENOSPC' ? 'the disk is full' : code}).`
  }
}

/** undefined, or why the node does not run. */
async function started(
  { clock, directory, nodes, usePlan }: Swapping,
  plan: ClusterPlan,
  id: number,
): Promise<string | undefined> {
  usePlan(plan)
  let lateness: string | undefined
  const late = clock.at(clock.monotonic() + START_MS, () => {
    lateness = `it was not ready after ${START_MS / 60_000} minutes; see ${logFile(directory, id)}.`
    // It may have ended just now.
    nodes.kill(id).catch(() => undefined)
  })
  try {
    await nodes.start(id)
    return undefined
  } catch (error) {
    const sentence = error instanceof StartFailure ? error.message : `${String(error)}.`
    return (
      lateness ?? sentence.replace(`Node ${id} did not start: `, '').replace(`Node ${id} `, 'it ')
    )
  } finally {
    late.cancel()
  }
}
