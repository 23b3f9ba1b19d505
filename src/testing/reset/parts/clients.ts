// Lets the running clients survive a reset. It saves the positions of consumers without a group.
import type { ReaderPosition } from '../../clients/consumer-positions.ts'
import type { Cluster, Part } from '../part.ts'

export function clientsPart({ started }: Cluster): Part<ReaderPosition> {
  const { traffic } = started.instruments
  return {
    save: () => traffic.readers.positions(),
    freeze() {
      // A fetch that waits while its log is emptied would get OFFSET_OUT_OF_RANGE.
      traffic.completeFetches()
      traffic.markOutdated()
    },
    restore: (_, saved) => traffic.restarts.restartReadersAt(saved),
    resume: () => traffic.activity.resetEnded(),
  }
}
