// Identifies the local services behind connections. Processes are one service if they run the same
// program with the same arguments in the same folder, so instances and restarts stay together.
import { existsSync } from 'node:fs'
import process from 'node:process'
import type { FlowService } from '../../telemetry/flow.ts'
import type { ServiceLookup } from '../../telemetry/services.ts'
import { type Holder, holdersOf } from '../../platform/programs.ts'
import { entryPointOf } from '../../platform/service-name.ts'
import { isAlive } from '../../platform/signals.ts'

/** Past this limit, the service that connected least recently is forgotten. */
const MAX_SERVICES = 1000

interface KnownService {
  readonly service: FlowService
  readonly program: string
  args: string
  pids: number[]
}

export function localServices(): ServiceLookup {
  const known = new Set<KnownService>()
  let count = 0

  function serviceOf(holder: Holder | undefined): FlowService | undefined {
    // A test or demo that has started the broker plays several services, each with a client ID.
    if (holder === undefined || holder.pid === process.ppid) return undefined
    const entry = entryPointOf(holder, existsSync)
    if (entry === undefined) return undefined
    const program = `${holder.directory}\0${entry.target ?? ''}`
    const args = entry.target === undefined ? String(holder.pid) : entry.args.join('\0')
    const similar = [...known].filter((one) => one.program === program)
    // A script that is run again with other arguments continues its last run.
    const found = similar.find((one) => one.args === args) ??
      similar.findLast(({ pids }) => !pids.some(isAlive)) ?? {
        service: { id: `service:${++count}`, name: entry.name },
        program,
        args,
        pids: [],
      }
    found.args = args
    found.pids = [...new Set([...found.pids.filter(isAlive), holder.pid])]
    known.delete(found)
    if (known.add(found).size > MAX_SERVICES) known.delete(known.values().next().value!)
    return found.service
  }

  return async (connections) => {
    const holders = await holdersOf(connections)
    const services = new Map(Array.from(new Set(holders), (one) => [one, serviceOf(one)]))
    return holders.map((holder) => services.get(holder))
  }
}
