// Serves the brokers' metrics in the Prometheus text format.
import type { Labels, MetricFamily, MetricsReport } from '../../telemetry/report.ts'
import type { ClusterSession } from './cluster-session.ts'
import { ConsoleError } from './errors.ts'

export const METRICS_TYPE = 'text/plain; version=0.0.4; charset=utf-8'

export async function metricsText(session: ClusterSession): Promise<string> {
  const reports = await session.reports({ about: 'metrics' })
  if (reports === undefined) {
    throw new ConsoleError(
      'Metrics are available only in the console of samsa start or samsa cluster start. For ' +
        'Apache Kafka, use the JMX exporter.',
      404,
    )
  }
  const client = await session.client()
  const { brokers } = await client.metadata([])
  const addresses = new Map(brokers.map(({ nodeId, host, port }) => [nodeId, `${host}:${port}`]))
  return textOf(reports, (id) => addresses.get(id) ?? `node-${id}`)
}

/**
 * Merges the metric families of all nodes. If there are several nodes, each sample gets its node's
 * address as the `instance` label.
 */
export function textOf(
  reports: readonly MetricsReport[],
  addressOf: (nodeId: number) => string,
): string {
  const families = new Map<string, MetricFamily>()
  for (const { nodeId, families: report } of reports) {
    const node = reports.length === 1 ? {} : { instance: addressOf(nodeId) }
    for (const family of report) {
      const own = family.samples.map(([labels, value]) => [{ ...node, ...labels }, value] as const)
      const before = families.get(family.name)?.samples ?? []
      families.set(family.name, { ...family, samples: [...before, ...own] })
    }
  }
  return Array.from(families.values(), ({ name, type, help, samples }) => {
    const lines = samples.map(([labels, value]) => `${name}${labelText(labels)} ${value}\n`)
    return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join('')}`
  }).join('')
}

function labelText(labels: Labels): string {
  const pairs = Object.entries(labels).map(
    ([name, value]) => `${name}="${escapeLabel(String(value))}"`,
  )
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`
}

function escapeLabel(text: string): string {
  return text.replace(/[\\"\n]/g, (sign) => (sign === '\n' ? '\\n' : `\\${sign}`))
}
