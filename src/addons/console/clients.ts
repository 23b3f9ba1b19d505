// Describes the connected clients and the errors that the brokers returned to them. The Kafka
// protocol exposes neither, so this works only for brokers that were started together with the
// console.
import { isBytes } from '../../../base/built-in-types.ts'
import { minOf } from '../../../base/arrays.ts'
import type { ConnectionReport, PushedReport } from '../../telemetry/report.ts'
import { adviceFor } from '../../telemetry/advice.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { ApiUsage, ClientInfo, ClientMetric, ClientsInfo } from './contract.ts'
import { metricsIn } from './otlp.ts'

export async function describeClients(session: ClusterSession): Promise<ClientsInfo> {
  const reports = await session.reports({ about: 'clients' })
  const at = session.options.clock.monotonic()
  if (reports === undefined) return { clients: null, at, refusals: [], findings: [], since: 0 }
  const rejections = reports
    .flatMap((each) => each.refusals)
    .map((rejection) => ({ ...rejection, advice: adviceFor(rejection) }))
  const pushed = reports.flatMap((each) => each.pushed)
  return {
    clients: groupByClient(
      reports.flatMap((each) => each.connections),
      (client) => metricsOf(session, pushed, client),
    ),
    at,
    refusals: rejections.toSorted((one, other) => other.lastAt - one.lastAt),
    findings: reports.flatMap(({ findings }) => findings).toReversed(),
    since: minOf(reports.map(({ startedAt }) => startedAt)),
  }
}

/** Groups connections by client. A client usually has at least one connection to each broker. */
function groupByClient(
  connections: readonly ConnectionReport[],
  metrics: (client: ConnectionReport) => ClientMetric[],
): ClientInfo[] {
  const groups = Map.groupBy(connections, ({ clientId, software, host, user }) =>
    JSON.stringify([clientId, software, host, user]),
  )
  const clients = Array.from(groups, ([key, all]): ClientInfo => {
    const { clientId, software, host, user } = all[0]!
    const requested = sumByApi(all.flatMap((each) => each.asked))
    const facts = { key, clientId, software, host, user, asked: requested }
    return { ...facts, connections: all.length, metrics: metrics(all[0]!) }
  })
  return clients.toSorted((one, other) => ((one.clientId ?? '') < (other.clientId ?? '') ? -1 : 1))
}

function sumByApi(all: readonly ApiUsage[]): ApiUsage[] {
  const byApi = new Map<string, ApiUsage>()
  for (const usage of all) {
    const before = byApi.get(usage.api)
    if (before === undefined) {
      byApi.set(usage.api, usage)
      continue
    }
    const count = before.count + usage.count
    const ms =
      usage.ms === null || before.ms === null
        ? (usage.ms ?? before.ms)
        : (usage.ms * usage.count + before.ms * before.count) / count
    byApi.set(usage.api, { api: usage.api, count, refused: before.refused + usage.refused, ms })
  }
  return [...byApi.values()].toSorted((one, other) => other.count - one.count)
}

/** The limit for decompressed client metrics. Real clients send a few hundred kilobytes at most. */
const MAX_METRIC_BYTES = 16 * 1024 * 1024

function metricsOf(
  session: ClusterSession,
  pushed: readonly PushedReport[],
  { clientId, host }: ConnectionReport,
): ClientMetric[] {
  return pushed
    .filter((each) => each.clientId === clientId && each.host === host)
    .flatMap(({ compressionType, metrics }) => {
      const bytes = Buffer.from(metrics, 'base64')
      const plain = session.codecs.decompress(compressionType, bytes, MAX_METRIC_BYTES)
      if (!isBytes(plain)) return []
      try {
        return metricsIn(plain)
      } catch {
        // The payload comes from the client and may be malformed. In that case no metrics are
        // shown.
        return []
      }
    })
}
