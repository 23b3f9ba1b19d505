// Measures a list of the broker's workloads, after it has installed everything that they need.
import { compiled } from './compile.ts'
import { formOf, peersOf, type RunOptions, runWorkload } from './method/run.ts'
import { stealReading } from './method/usage.ts'
import { tableLines } from './report/table.ts'
import { Fleet } from './servers/fleet.ts'
import { jvmOptionsOf } from './servers/jvm.ts'
import type { Session } from './session.ts'
import type { Workload } from './workload.ts'

type Options = Pick<RunOptions, 'isFull' | 'peers' | 'rounds' | 'scale'>

export async function measureAll(
  session: Session,
  workloads: readonly Workload[],
  options: Options,
): Promise<void> {
  const { print } = session
  const chosen = workloads.filter((one) => peersOf(one, options).length > 0)
  const seconds = chosen.reduce((sum, one) => sum + formOf(one, options).seconds, 0)
  print(`${chosen.length} workloads, up to about ${Math.ceil(seconds / 60)} minutes`)
  const installed = await install(chosen, options)
  for (const workload of chosen) {
    await session.attempt(workload.name, workload.answers, async () => {
      const fleet = new Fleet(workload)
      const measured = await runWorkload(workload, {
        ...options,
        fleet,
        print,
        steal: stealReading,
      })
      const versions = installed.get(workload)
      const lines = tableLines(measured, { note: workload.note, hasGoals: options.isFull })
      session.add([{ ...measured, ...(versions !== undefined && { versions }) }], lines)
    })
  }
}

/**
 * Downloads and compiles in advance, so that this work disturbs no measurement, and a missing
 * program fails a long run at its start. Returns the versions that each workload reports.
 */
export async function install(workloads: readonly Workload[], options: Options) {
  const peers = new Set(workloads.flatMap((one) => peersOf(one, options)))
  for (const name of ['frames', 'clients'] as const) compiled(name)
  for (const name of ['sink', 'mock', 'kfake'] as const) if (peers.has(name)) compiled(name)
  if (peers.has('apache') || peers.has('apache-small')) await jvmOptionsOf('apache')
  return new Map(workloads.map((one) => [one, one.install?.()]))
}
