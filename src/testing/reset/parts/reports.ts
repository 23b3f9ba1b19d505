// Clears the requests, findings and log lines that a test can read, or that explain its failure.
import { runningInternals } from '../../brokers/started.ts'
import type { Cluster, Part } from '../part.ts'

export function reportsPart({ started }: Cluster): Part {
  const { traffic, detectors, lines } = started.instruments
  return {
    resume({ endsSetUp }) {
      for (const { notices } of runningInternals(started)) notices.forgetDeletedTopics()
      traffic.requests.clear(endsSetUp)
      traffic.journal.clear(traffic.journal.now())
      lines.clear()
      detectors.clear()
    },
  }
}
