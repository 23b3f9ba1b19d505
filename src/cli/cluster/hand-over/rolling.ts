// Performs an in-place hand-over as a rolling restart. After the checks, the launcher swaps one
// node at a time, each once the cluster is healthy again. The only state is in cluster.json, which
// records the nodes that have moved, so the same command resumes after any interruption.
import { codeOf } from '../../../../storage/fs/fs-error.ts'
import { rewrapFailure } from '../../../../base/failure-kind.ts'
import { StartFailure } from '../../../../base/start-failure.ts'
import type { Command } from '../control.ts'
import type { LauncherStatus } from '../launcher.ts'
import { type ClusterPlan, nodeIds, readPlan } from '../plan.ts'
import { downtimeFindings, type PreflightFinding, obstacle } from './findings.ts'
import type { Goal, ClusterDirectory } from './goals.ts'
import {
  describeStoppedNode,
  nodesNamed,
  type NetworkAccess,
  checkHealth,
  surveyOf,
} from './survey.ts'

export interface HandOverContext extends ClusterDirectory, NetworkAccess {
  readonly pause: (ms: number) => Promise<void>
  /**
   * Sends a command to the launcher. Rejects with StartFailure if it fails or the launcher has
   * exited.
   */
  readonly send: (command: Command) => Promise<unknown>
  /** Reports progress, as `event` with --json and as `text` otherwise. */
  readonly report: (event: object, text: string) => void
}

/** Returns the `chosen` nodes that have not moved yet. An empty `chosen` means all nodes. */
export function remainingNodes(plan: ClusterPlan, goal: Goal, chosen: readonly number[]): number[] {
  const ids = nodeIds(plan).filter((id) => chosen.length === 0 || chosen.includes(id))
  return ids.filter((id) => !goal.isReached(plan, id))
}

/**
 * Runs the checks that need the running cluster. Lagging replicas and voters are not reported,
 * because the hand-over waits for them.
 */
export async function clusterFindings(
  on: HandOverContext,
  goal: Goal,
  moving: readonly number[],
): Promise<PreflightFinding[]> {
  const status = await statusOf(on)
  const byHand = status.nodes.filter(({ isByHand }) => isByHand).map(({ id }) => id)
  if (byHand.length > 0) {
    return [
      obstacle(
        `Apache Kafka was started manually on ${nodesNamed(byHand)}, so Samsa does not manage ` +
          `that process. Stop the process, then run 'samsa cluster restart ${byHand[0]}' to ` +
          'let Samsa start the node.',
      ),
    ]
  }
  const ended = stoppedNodesOf(status, goal, moving)
  const down = describeStoppedNode({
    ...status,
    nodes: status.nodes.filter(({ id }) => !ended.includes(id)),
  })
  if (down !== undefined) return [obstacle(`N${down.slice(1)}`)]
  // Skip the remaining checks if some of the nodes to move have exited, because the cluster may
  // then have no controller to query.
  if (ended.length > 0) return []
  const survey = await surveyOf(on, status)
  return [
    ...goal.checkLevels(survey.levels),
    ...downtimeFindings(survey, moving, status.nodes.length),
  ]
}

/** Moves the nodes one at a time. Rejects with a StartFailure that says which nodes are left. */
export async function roll(
  on: HandOverContext,
  goal: Goal,
  chosen: readonly number[],
): Promise<void> {
  const left = (): number[] => remainingNodes(readPlan(on.fs, on.directory)!, goal, chosen)
  const count = left().length
  try {
    for (let next = await nextNode(on, goal, left); next !== undefined;) {
      const step = count - left().length + 1
      const startedAt = on.clock.monotonic()
      const node = next
      on.report(
        { event: 'moving', node, to: goal.name, step, of: count },
        `Moving node ${node} to ${goal.name} (${step} of ${count}) ...`,
      )
      const target = await prepareNode(on, goal, node)
      await on.send({ name: 'swap', node, ...target })
      next = await nextNode(on, goal, left)
      const took = Math.round(on.clock.monotonic() - startedAt)
      on.report({ event: 'moved', node, took }, `  done after ${(took / 1000).toFixed(1)} s`)
    }
  } catch (error) {
    if (!(error instanceof StartFailure)) throw error
    const again = `samsa cluster hand-over ${[goal.words, ...chosen].join(' ')}`
    const stand =
      left().length === 0
        ? `All nodes have moved to ${goal.name}. Run 'samsa cluster status' to check them.`
        : `Not moved yet: ${nodesNamed(left())}. To resume, run:\n  ${again}`
    throw rewrapFailure(error, `${error.message}\n${stand}`)
  }
}

async function prepareNode(on: HandOverContext, goal: Goal, id: number): Promise<Partial<Command>> {
  try {
    return await goal.prepare(readPlan(on.fs, on.directory)!, id)
  } catch (error) {
    const code = codeOf(error)
    if (code !== 'ENOSPC' && code !== 'EACCES' && code !== 'EROFS' && code !== 'EDQUOT') throw error
    const why = code === 'ENOSPC' ? 'the disk is full' : code
    throw new StartFailure(
      `Cannot write to ${on.directory} (${why}). Node ${id} is still running unchanged.`,
    )
  }
}

const POLL_INTERVAL_MS = 500
/** Waits shorter than this are not reported. */
const REPORT_AFTER_MS = 3000
/** The hand-over fails after waiting this long for the same reason. */
const TIMEOUT_MS = 600_000

/**
 * Waits until the cluster is healthy, then returns the next node to move, or undefined if none is
 * left. With `goal.takesEnded`, a stopped node is returned without waiting.
 */
async function nextNode(
  on: HandOverContext,
  goal: Goal,
  left: () => number[],
): Promise<number | undefined> {
  const { clock } = on
  let last = { lack: '', since: 0 }
  let lastReport = { lack: '', at: clock.monotonic() }
  for (;;) {
    const status = await statusOf(on)
    const [ended] = stoppedNodesOf(status, goal, left())
    if (ended !== undefined) return ended
    const standing = await checkHealth(on, status, goal.host)
    // Move the active controller last, so that only one election is needed.
    if ('controller' in standing)
      return left().find((id) => id !== standing.controller) ?? left()[0]
    const { lack } = standing
    const now = clock.monotonic()
    if (lack !== last.lack) last = { lack, since: now }
    if (now - last.since >= TIMEOUT_MS) {
      throw new StartFailure(
        `The cluster is not healthy and has made no progress for ${TIMEOUT_MS / 60_000} ` +
          `minutes: ${lack}`,
      )
    }
    if (lack !== lastReport.lack && now - lastReport.at >= REPORT_AFTER_MS) {
      lastReport = { lack, at: now }
      on.report({ event: 'waiting', lack }, `  waiting: ${lack}`)
    }
    await on.pause(POLL_INTERVAL_MS)
  }
}

function stoppedNodesOf(
  { nodes }: LauncherStatus,
  goal: Goal,
  moving: readonly number[],
): number[] {
  const ended = nodes.filter(
    ({ id, pid }) => goal.takesEnded && pid === null && moving.includes(id),
  )
  return ended.map(({ id }) => id)
}

export async function statusOf({ send }: Pick<HandOverContext, 'send'>): Promise<LauncherStatus> {
  return (await send({ name: 'status' })) as LauncherStatus
}
