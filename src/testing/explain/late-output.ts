// Finds output that a slow handler may have written for the previous test: a topic that got too few
// records before the reset, and more records than its writer has received since. A real double
// write looks the same if the previous input had no output.
import { positionText } from '../../addons/trace/events.ts'
import { FIXTURE_CLIENT_ID } from '../../telemetry/own-clients.ts'
import type { Delivery, Write } from '../clients/journal.ts'
import type { UnfinishedWork } from '../reset/test-history.ts'
import type { Survey } from './survey.ts'
import { writerName } from './wording.ts'

export function lateOutput(survey: Survey, previous: UnfinishedWork): string | undefined {
  for (const [topic, writes] of survey.writes) {
    const first = writes[0]!
    if (first.clientId === FIXTURE_CLIENT_ID || first.error !== undefined) continue
    const linked = survey.linkedTo(first)
    const isInput = ({ reader }: Delivery): boolean =>
      reader.partition.topic !== topic &&
      (linked.length === 0 || linked.some(({ peers }) => peers.has(reader.peer)))

    const open = previous.uncommitted.filter(isInput)
    const since = open[0]?.at ?? Infinity
    const earlier = previous.writes.filter((one) => one.topic === topic && one.at >= since)
    if (written(earlier) >= received(open)) continue

    const inputs = survey.journal.deliveries.filter(isInput)
    const isAhead = first.at < (inputs[0]?.at ?? Infinity) || written(writes) > received(inputs)
    if (!isAhead) continue

    const { reader, to } = open.at(-1)!
    const { topic: from, index: partition } = reader.partition
    const input = positionText({ topic: from, partition, offset: to - 1 })
    return (
      `${positionText(first)} may belong to the previous test. Before the last reset, ${input} ` +
      `was received but not committed, and ${writerName(first)} had not written its result to ` +
      `${topic}. End that test by waiting for the application's last output.`
    )
  }
  return undefined
}

function written(writes: readonly Write[]): number {
  return writes.reduce((sum, { count }) => sum + count, 0)
}

function received(deliveries: readonly Delivery[]): number {
  return deliveries.reduce((sum, { from, to }) => sum + to - from, 0)
}
