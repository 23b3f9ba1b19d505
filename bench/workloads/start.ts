// Measures the time from process start to the first acknowledged record.
import { untilProduced } from '../method/raw.ts'
import type { Workload } from '../workload.ts'
import { unknownSteal } from './shapes.ts'

export const start: Workload = {
  name: 'start',
  answers: 'How long after process start is the first record acknowledged?',
  peers: ['samsa', 'apache', 'samsa-development', 'samsa-node24', 'sink', 'kfake'],
  isFresh: true,
  rows: [
    {
      figure: 'ms',
      what: 'Startup time in the default profile',
      unit: 'ms',
      better: 'less',
      side: 'samsa-development',
    },
    {
      figure: 'ms',
      what: 'Startup time with samsa.profile=kafka',
      unit: 'ms',
      better: 'less',
      goal: { ratioAtMost: 1 / 25 },
    },
    {
      figure: 'ms',
      what: 'Startup time with samsa.profile=kafka, on Node 24',
      unit: 'ms',
      better: 'less',
      side: 'samsa-node24',
      goal: { ratioAtMost: 1 / 40 },
    },
  ],
  quick: { rounds: 2, otherRounds: 1, size: {}, seconds: 12 },
  full: { rounds: 15, otherRounds: 15, size: {}, seconds: 120 },
  async measure(target) {
    const place = await target.place()
    const from = performance.now()
    const starting = place.start()
    const known = place.port === undefined ? undefined : { host: '127.0.0.1', port: place.port }
    const endpoint = known ?? (await starting).bootstrap
    const ms = await untilProduced(endpoint, 'first', from)
    await (await starting).stop()
    return { figures: { ms }, steal: unknownSteal }
  },
}
