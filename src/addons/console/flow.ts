// Relays the broker's reports on traffic and on a single record, or says why there are none.
import type { ClusterSession } from './cluster-session.ts'
import { ConsoleError } from './errors.ts'
import type { FlowReport, NotWatched, RecordPlace, RecordWayReport } from './flow-contract.ts'

export async function describeFlow(session: ClusterSession): Promise<FlowReport | NotWatched> {
  return singleReport(await session.reports({ about: 'flow' }))
}

export async function describeRecordWay(
  session: ClusterSession,
  { topic, partition, offset }: RecordPlace,
): Promise<RecordWayReport | NotWatched> {
  const isValid = [partition, offset].every((each) => Number.isSafeInteger(each) && each >= 0)
  if (typeof topic !== 'string' || !isValid) {
    throw new ConsoleError(
      'Invalid record: expected a topic name, and a partition and an offset of 0 or more.',
      400,
    )
  }
  return singleReport(await session.reports({ about: 'recordWay', topic, partition, offset }))
}

function singleReport<Report>(reports: readonly Report[] | undefined): Report | NotWatched {
  if (reports?.length === 1) return reports[0]!
  if (reports?.length === 0) return { unavailable: 'No Samsa broker has reported its traffic.' }
  const reason =
    reports === undefined
      ? 'The Kafka protocol does not report who writes and reads records.'
      : 'Each broker of a cluster sees only a part of the traffic.'
  return { unavailable: `${reason} To see writers and readers, use the console of "samsa start".` }
}
