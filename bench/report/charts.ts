// Defines the charts of the detailed results. A chart is omitted if the results file lacks its workload.
import { median } from '../method/statistics.ts'
import { summaryOf, type Results, type StoredRun, type StoredWorkload } from '../results.ts'
import type { Curve, PeerName } from '../workload.ts'
import { number, overlaps } from './numbers.ts'
import { barChart, COLORS, lineChart, type Bar, type Series } from './svg.ts'

export interface Picture {
  readonly name: string
  /** The alt text. */
  readonly says: string
  readonly svg: string
}

const SUBTITLE = 'Median of all runs. Lower is better.'

const NAMES: Partial<Record<PeerName, string>> = {
  samsa: 'Samsa',
  apache: 'Apache Kafka',
  sink: 'Minimal C server',
  mock: 'librdkafka mock',
  kfake: 'kfake',
  'samsa-node24': 'Samsa on Node 24',
  'samsa-development': 'Samsa, development profile',
  'samsa-memory': 'Samsa, in memory',
  'samsa-portable': 'Samsa, without the native module',
  'samsa-before': 'Samsa, another checkout',
}

function nameOf(peer: PeerName): string {
  return NAMES[peer] ?? peer
}

export function picturesOf(results: Results): Picture[] {
  const find = (name: string) => results.workloads.find((workload) => workload.name === name)
  const pictures = [
    startUp(find('start')),
    cpuPerGigabyte(results),
    cpuPerRequest(results),
    memoryOverTime(find('memory')),
  ]
  return pictures.filter((picture) => picture !== undefined)
}

function colorOf(peer: PeerName): string {
  if (peer.startsWith('samsa')) return COLORS.samsa
  return peer === 'apache' ? COLORS.apache : peer === 'sink' ? COLORS.sink : COLORS.other
}

interface BarsOf {
  readonly workload: StoredWorkload
  readonly figure: string
  readonly unit: string
}

function bars({ workload, figure, unit }: BarsOf, peers: readonly PeerName[]): Bar[] {
  const apache = summaryOf(workload, { figure }, 'apache')
  return peers.flatMap((peer) => {
    const found = summaryOf(workload, { figure }, peer)
    if (found === undefined) return []
    const isTie = peer.startsWith('samsa') && apache !== undefined && overlaps(found, apache)
    const label = `${number(found.median)} ${unit}${isTie ? ' (tie with Apache Kafka)' : ''}`
    return [{ name: nameOf(peer), color: colorOf(peer), value: found.median, label }]
  })
}

function startUp(workload: StoredWorkload | undefined): Picture | undefined {
  if (workload === undefined) return undefined
  const peers: PeerName[] = ['samsa-development', 'samsa', 'apache', 'kfake']
  const shown = bars({ workload, figure: 'ms', unit: 'ms' }, peers).map((bar) =>
    bar.name === NAMES.samsa ? { ...bar, name: 'Samsa, kafka profile' } : bar,
  )
  const title = 'Time from process start to the first acknowledged record'
  const svg = barChart({ title, unit: SUBTITLE, groups: [{ name: '', bars: shown }] })
  return { name: 'start', says: title, svg }
}

function grouped(
  results: Results,
  of: { name: string; title: string; unit: string; figure: string },
  workloads: readonly (readonly [string, string])[],
): Picture | undefined {
  const groups = workloads.flatMap(([name, label]) => {
    const workload = results.workloads.find((one) => one.name === name)
    if (workload === undefined) return []
    const shown = bars({ workload, figure: of.figure, unit: of.unit }, ['samsa', 'apache', 'sink'])
    return [{ name: label, bars: shown }]
  })
  if (groups.length === 0) return undefined
  const svg = barChart({ title: of.title, unit: SUBTITLE, groups })
  return { name: of.name, says: of.title, svg }
}

function cpuPerGigabyte(results: Results): Picture | undefined {
  const title = 'Broker CPU time per GB of 1 KB records'
  return grouped(results, { name: 'cpu-per-gb', title, unit: 's/GB', figure: 'cpuPerGb' }, [
    ['produce-1k', 'Produce'],
    ['consume-1', 'Consume'],
  ])
}

function cpuPerRequest(results: Results): Picture | undefined {
  const title = 'Broker CPU time per 100-byte produce request'
  const of = { name: 'cpu-per-request', title, unit: 'µs', figure: 'cpuPerRequestUs' }
  return grouped(results, of, [
    ['requests-small', '50 connections'],
    ['requests-single', 'One at a time'],
  ])
}

function memoryOverTime(workload: StoredWorkload | undefined): Picture | undefined {
  if (workload === undefined) return undefined
  const title = 'Resident memory while 1 GB is produced and consumed'
  const series = curves(workload, 'resident', ['samsa', 'apache'])
  const svg = lineChart({ title, x: 'Seconds since the first record', y: 'MB', series })
  return { name: 'memory', says: title, svg }
}

function curves(workload: StoredWorkload, name: string, peers: readonly PeerName[]): Series[] {
  return peers.flatMap((peer) => {
    const curve = typical(workload.peers[peer]?.runs ?? [], name)
    if (curve === undefined) return []
    return [{ name: nameOf(peer), color: colorOf(peer), points: curve }]
  })
}

/** Returns the curve of the run with the median duration, so that the chart shows a real run. */
function typical(runs: readonly StoredRun[], name: string): Curve | undefined {
  const known = runs.flatMap((run) => run.curves?.[name] ?? [])
  if (known.length === 0) return undefined
  const all = runs.flatMap((run) => (run.curves?.[name] === undefined ? [] : [run.curves[name]]))
  const length = (curve: Curve) => curve.at(-1)?.[0] ?? 0
  const middle = median(all.map(length))
  return all.toSorted((a, b) => Math.abs(length(a) - middle) - Math.abs(length(b) - middle))[0]
}
