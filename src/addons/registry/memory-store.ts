// The store of a registry in a test: changes go straight into the catalog. So faults, stopped
// brokers and a moved clock do not reach it, and a test finds only its own topics and groups.
import type { Clock } from '../../../base/clock.ts'
import { Catalog } from './catalog.ts'
import type { Store } from './registry.ts'
import { Turns } from './turns.ts'

export function memoryStore(clock: Clock, clusterId: string): Store {
  const catalog = new Catalog('BACKWARD')
  const turns = new Turns('changes wait')
  return {
    catalog,
    topic: '_schemas',
    about: () => ({ clusterId, groupId: 'schema-registry' }),
    loaded: () => undefined,
    caughtUp: () => Promise.resolve(false),
    change: (_, decide) =>
      turns.take(async () => {
        const { changes, reply } = await decide()
        for (const change of changes) catalog.apply(change, clock.now())
        return reply()
      }),
    reset: () => catalog.forget(),
    close: () => Promise.resolve(),
  }
}
