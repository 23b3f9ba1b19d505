// Starts the two clusters to compare, in the configuration that the scenarios need: for example,
// without an authorizer, or with an authorizer and a user for each set of permissions. A pair is
// ready once its coordinators respond.
import { startApache } from '../apache-kafka/apache.ts'
import type { Cluster } from '../apache-kafka/cluster.ts'
import { stablePort } from '../../support/port.ts'
import { startSamsa } from '../apache-kafka/samsa.ts'
import { until } from '../../support/until.ts'
import { apiName } from './codec.ts'
import { listAt, numberAt, textAt } from './pick.ts'
import type { Side } from './play.ts'
import { launchQuorum } from './quorum/launch.ts'
import { type Door, RawClient } from './raw-client.ts'
import { type Listeners, securedKeys, securedQuorum, UNLISTED } from './security/listeners.ts'
import { ANONYMOUS, passwordOf, SUPER_USER } from './security/users.ts'
import { STATEFUL_CONFIG, TIMEOUT_MS } from './stateful/config.ts'
import type { VersionRange } from './trial.ts'
import { launchTwoNodes } from './two-nodes/launch.ts'

/** Both brokers get these settings, so that their DescribeConfigs responses are comparable. */
const BROKER_CONFIG = {
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'share.coordinator.state.topic.replication.factor': '1',
  'share.coordinator.state.topic.min.isr': '1',
  'group.initial.rebalance.delay.ms': '0',
  'group.min.session.timeout.ms': '100',
  // Retention has its own scenarios. All others must keep their records, which date from 2023.
  'log.retention.ms': '-1',
  'log.initial.task.delay.ms': '300',
  'log.retention.check.interval.ms': '300',
}

export type Program = 'apache' | 'samsa'
type Ranges = ReadonlyMap<string, VersionRange>

export interface Pair {
  readonly sides: readonly [Side, Side]
  /** `shared` has the API versions that both sides advertise, and `ranges` those of each side. */
  readonly shared: Ranges
  readonly ranges: readonly [Ranges, Ranges]
  /** The feature levels that are finalized on both clusters at startup. */
  readonly levels: ReadonlyMap<string, number>
  /** The log file of the broker under test. */
  readonly logFile: string
  /** Restarts both brokers of a `stateful` pair, and waits for their group coordinators. */
  restart(): Promise<void>
  stop(options: { readonly keep: boolean }): Promise<void>
}

interface Launched {
  readonly cluster: Cluster
  readonly door: Side['door']
  readonly restart?: () => Promise<void>
}

/**
 * - `open` has no authorizer.
 * - `secured` has an authorizer.
 * - `unlisted` has an authorizer that allows access to resources without ACLs.
 * - `fixed` and `changing` connect to the controller of a static or a dynamic quorum.
 * - `two-nodes` connects to the broker-only node of a two-node cluster.
 * - `stateful` has no timeouts that a slow machine could reach, and can restart.
 */
export type PairKind =
  | 'open'
  | 'secured'
  | 'unlisted'
  | 'fixed'
  | 'changing'
  | 'two-nodes'
  | 'stateful'

/** Starts Apache Kafka and `other`, both with the feature levels of `release`. */
export async function startPair(other: Program, kind: PairKind, release: string): Promise<Pair> {
  const launch = {
    open: (program: Program) => launchOpen(program, release),
    secured: (program: Program) => launchSecured(program, release, {}),
    unlisted: (program: Program) => launchSecured(program, release, UNLISTED),
    fixed: (program: Program) => launchController(program, release, 'fixed'),
    changing: (program: Program) => launchController(program, release, 'changing'),
    'two-nodes': async (program: Program): Promise<Launched> => {
      const cluster = await launchTwoNodes(program, release)
      return { cluster, door: () => cluster.bootstrap }
    },
    stateful: (program: Program) => launchStateful(program, release),
  }[kind]
  const launched = await bothOrNeither(launch('apache'), launch(other))
  const stop: Pair['stop'] = async ({ keep }) => {
    const [reference, { cluster }] = launched
    await Promise.all([reference.cluster.stop(), cluster.stop({ keep })])
  }
  try {
    const ranges = await Promise.all([advertised(launched[0]), advertised(launched[1])])
    // The two-node scenarios need no coordinator.
    if (kind !== 'two-nodes') {
      await Promise.all(launched.map(({ door }, i) => warmUp(door(), ranges[i]!)))
    }
    const shared = new Map<string, VersionRange>()
    for (const [api, range] of ranges[0]) {
      const its = ranges[1].get(api)
      if (its === undefined) continue
      shared.set(api, { min: Math.max(range.min, its.min), max: Math.min(range.max, its.max) })
    }
    const sideOf = ({ cluster: { name }, door }: Launched): Side => ({ name, door })
    const sides = [sideOf(launched[0]), sideOf(launched[1])] as const
    const levels = await levelsOf(launched)
    const restart = async () => {
      const restarts = launched.map(async (one, i) => {
        if (one.restart === undefined) throw new Error(`A pair of kind ${kind} cannot restart`)
        await one.restart()
        await warmUp(one.door(), ranges[i]!)
      })
      // If one broker fails to start, the other must be running before it can be stopped.
      await Promise.allSettled(restarts)
      await Promise.all(restarts)
    }
    return { sides, shared, ranges, levels, logFile: launched[1].cluster.logFile, restart, stop }
  } catch (error) {
    await stop({ keep: true })
    throw error
  }
}

/** If one cluster fails to start, stops the other and rejects. */
async function bothOrNeither(
  ...starting: [Promise<Launched>, Promise<Launched>]
): Promise<[Launched, Launched]> {
  try {
    return await Promise.all(starting)
  } catch (error) {
    await Promise.allSettled(starting.map(async (one) => (await one).cluster.stop()))
    throw error
  }
}

async function launchOpen(program: Program, releaseVersion: string): Promise<Launched> {
  const cluster = await (program === 'apache'
    ? startApache({ releaseVersion, config: BROKER_CONFIG })
    : startSamsa({ config: { ...ourKeys(releaseVersion), ...BROKER_CONFIG } }))
  return { cluster, door: () => cluster.bootstrap }
}

async function launchStateful(program: Program, releaseVersion: string): Promise<Launched> {
  const config = { ...BROKER_CONFIG, ...STATEFUL_CONFIG }
  const cluster = await (program === 'apache'
    ? startApache({ releaseVersion, config, heapMegabytes: 1024 })
    : startSamsa({ config: { ...ourKeys(releaseVersion), ...config } }))
  const door = () => ({ ...cluster.bootstrap, timeoutMs: TIMEOUT_MS })
  return { cluster, door, restart: () => cluster.restart() }
}

function ourKeys(releaseVersion: string): Record<string, string> {
  return { 'node.id': '1', 'samsa.release.version': releaseVersion }
}

async function launchController(
  program: Program,
  releaseVersion: string,
  voters: 'fixed' | 'changing',
): Promise<Launched> {
  const { cluster, controller } = await launchQuorum(program, voters, releaseVersion)
  return { cluster, door: () => controller }
}

async function launchSecured(
  program: Program,
  releaseVersion: string,
  more: Readonly<Record<string, string>>,
): Promise<Launched> {
  const listeners: Listeners = {
    plain: await stablePort(),
    login: await stablePort(),
    controller: await stablePort(),
  }
  const config = { ...BROKER_CONFIG, ...securedKeys(listeners), ...more }
  const cluster = await (program === 'apache'
    ? startApache({ releaseVersion, config: { ...config, ...securedQuorum(listeners) } })
    : startSamsa({ config: { ...ourKeys(releaseVersion), ...config }, port: listeners.plain }))
  const door = (user = SUPER_USER): Door => {
    if (user === ANONYMOUS) return { host: '127.0.0.1', port: listeners.plain }
    const login = { user, password: passwordOf(user) }
    return { host: '127.0.0.1', port: listeners.login, login }
  }
  return { cluster, door }
}

/** Returns Apache Kafka's finalized feature levels. Throws if the other cluster's differ. */
async function levelsOf(launched: readonly Launched[]): Promise<Map<string, number>> {
  const [reference, other] = await Promise.all(launched.map(finalized))
  const [wanted, found] = [reference, other].map((levels) =>
    Array.from(levels!, ([name, level]) => `${name} ${level}`)
      .toSorted()
      .join(', '),
  )
  if (wanted !== found) throw new Error(`the pair is not at one level: ${wanted}, ${found}`)
  return reference!
}

async function finalized({ door }: Launched): Promise<Map<string, number>> {
  const client = await RawClient.open(door())
  const software = { clientSoftwareName: 'oracle', clientSoftwareVersion: '1' }
  const outcome = await client.call('ApiVersions', 3, software)
  client.close()
  if (outcome.kind !== 'reply') throw new Error(`ApiVersions v3: ${outcome.kind}`)
  return new Map(
    listAt(outcome.body, 'finalizedFeatures').map((feature) => [
      textAt(feature, 'name'),
      numberAt(feature, 'maxVersionLevel'),
    ]),
  )
}

async function advertised({ door }: Launched): Promise<Ranges> {
  const client = await RawClient.open(door())
  const outcome = await client.call('ApiVersions', 0, {})
  client.close()
  if (outcome.kind !== 'reply') throw new Error(`ApiVersions v0: ${outcome.kind}`)
  return new Map(
    listAt(outcome.body, 'apiKeys').map((range) => [
      apiName(numberAt(range, 'apiKey')),
      { min: numberAt(range, 'minVersion'), max: numberAt(range, 'maxVersion') },
    ]),
  )
}

/**
 * Waits until the coordinators of all __consumer_offsets partitions respond and a producer ID can
 * be allocated.
 */
async function warmUp(door: Door, ranges: Ranges): Promise<void> {
  const client = await RawClient.open(door)
  const retry = async (api: string, version: number, request: object, at: string) => {
    if (!ranges.has(api)) return
    const isReady = async () => {
      const outcome = await client.call(api, version, request as never)
      if (outcome.kind !== 'reply') throw new Error(`${api} is not ready: ${outcome.kind}`)
      return numberAt(outcome.body, at) === 0
    }
    await until(`${api} to succeed`, door.timeoutMs ?? 30_000, isReady, 50)
  }
  await retry('FindCoordinator', 0, { key: 'warm-up' }, 'errorCode')
  for (let i = 0; i < 150; i++) {
    await retry('OffsetFetch', 7, { groupId: `warm-up-${i}`, topics: null }, 'errorCode')
  }
  const producer = { transactionalId: null, transactionTimeoutMs: 1000 }
  await retry('InitProducerId', 0, producer, 'errorCode')
  client.close()
}
