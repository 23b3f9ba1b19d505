// Keys of a client metrics subscription (KIP-714): which metrics matching clients should push, and
// how often.
import { int, list } from './key.ts'

export const clientMetricsKeys = {
  'interval.ms': int(300_000, {
    min: 100,
    max: 3_600_000,
    doc: 'Interval at which matching clients push metrics.',
  }),
  match: list('', {
    distinct: true,
    doc: 'Clients that the subscription applies to, as `property=regex` pairs.',
  }),
  metrics: list('', {
    distinct: true,
    doc: 'Name prefixes of the metrics to collect (empty means none).',
  }),
} as const
