// Collects and formats the output of `samsa cluster status`. The state of the processes comes from
// the launcher. Leaders, epochs, in-sync replicas and high watermarks come from the running nodes.
import { pushAll } from '../../../base/arrays.ts'
import { errors } from '../../../protocol/errors.ts'
import { Client, LATEST } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import { parseAddress } from '../shared/connection.ts'
import type { LauncherStatus } from './launcher.ts'
import { SAMSA } from './plan.ts'
import { table } from '../shared/table.ts'
import { peekMetadata } from '../../client/admin/cluster.ts'
import { describeQuorum } from '../../client/admin/quorum.ts'
import { sendListOffsets } from '../../client/admin/topic-offsets.ts'

export interface PartitionView {
  readonly name: string
  readonly isInternal: boolean
  /** The ID of the leader, or -1 if there is none. */
  readonly leader: number
  readonly epoch: number
  readonly inSync: readonly number[]
  readonly replicas: readonly number[]
  /** The high watermark. It is null for internal topics, and if the leader did not report one. */
  readonly highWatermark: number | null
}

export interface ClusterView {
  readonly status: LauncherStatus
  /**
   * The active controller, or null if no node responds. Its ID is -1 if the queried node knows of
   * none.
   */
  readonly controller: ControllerView | null
  readonly partitions: readonly PartitionView[]
}

interface ControllerView {
  readonly id: number
  readonly epoch: number
  /** The quorum has voters that the launcher does not manage, such as nodes on other machines. */
  readonly hasOtherVoters?: true
}

/** The request timeout is short, because a paused node accepts connections but never responds. */
const TIMEOUT_MS = 1000

/** Queries the running nodes. It keeps its connections open until it is closed. */
export class Observer {
  readonly #context: Pick<CommandContext, 'network' | 'clock'>
  readonly #clients = new Map<string, Client>()

  constructor(context: Pick<CommandContext, 'network' | 'clock'>) {
    this.#context = context
  }

  async look(status: LauncherStatus): Promise<ClusterView> {
    const running = status.nodes.filter(({ state }) => state === 'running')
    for (const { address } of running) {
      try {
        const client = await this.#clientOf(address)
        const { topics } = await peekMetadata(client, null)
        // Without a quorum, a broker still returns topic metadata but cannot reach a controller.
        const quorum = await quorumOf(client, status).catch(() => ({
          status,
          controller: NO_CONTROLLER,
        }))
        const ends = await this.#highWatermarks(status, topics)
        const partitions = topics.flatMap(({ name, isInternal, partitions: all }) =>
          all.map((partition) => {
            const of = `${name}-${partition.partitionIndex}`
            return {
              name: of,
              isInternal,
              leader: partition.leaderId,
              epoch: partition.leaderEpoch,
              inSync: partition.isrNodes,
              replicas: partition.replicaNodes,
              highWatermark: ends.get(of) ?? null,
            }
          }),
        )
        partitions.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }))
        return { ...quorum, partitions }
      } catch {
        // Try the next node. The node table already shows which nodes are down.
        await this.#closeClient(address)
      }
    }
    return { status, controller: null, partitions: [] }
  }

  async close(): Promise<void> {
    for (const address of this.#clients.keys()) await this.#closeClient(address)
  }

  async #highWatermarks(status: LauncherStatus, topics: Topics): Promise<Map<string, number>> {
    const ends = new Map<string, number>()
    const requested = status.nodes.filter(({ state }) => state === 'running')
    await Promise.all(
      requested.map(async ({ id, address }) => {
        const led = topics
          .filter(({ isInternal }) => !isInternal)
          .map(({ name, partitions }) => ({
            to: 'any' as const,
            place: LATEST,
            name: name!,
            partitions: partitions
              .filter(({ leaderId }) => leaderId === id)
              .map(({ partitionIndex }) => partitionIndex),
          }))
          .filter(({ partitions }) => partitions.length > 0)
        if (led.length === 0) return
        try {
          const client = await this.#clientOf(address)
          for (const { name, partitions } of await sendListOffsets(client, led)) {
            for (const { partitionIndex, errorCode, offset } of partitions) {
              if (errorCode === errors.NONE) ends.set(`${name}-${partitionIndex}`, offset)
            }
          }
        } catch {
          await this.#closeClient(address)
        }
      }),
    )
    return ends
  }

  async #clientOf(address: string): Promise<Client> {
    const known = this.#clients.get(address)
    if (known !== undefined) return known
    const client = new Client({
      network: await this.#context.network(),
      clock: this.#context.clock,
      bootstrap: [parseAddress(address)],
      clientId: 'samsa-cluster',
      requestTimeoutMs: TIMEOUT_MS,
    })
    this.#clients.set(address, client)
    return client
  }

  async #closeClient(address: string): Promise<void> {
    const client = this.#clients.get(address)
    this.#clients.delete(address)
    await client?.close()
  }
}

type Topics = Awaited<ReturnType<Client['metadata']>>['topics']

const NO_CONTROLLER = { id: -1, epoch: -1 }

/** The launcher knows only which nodes were started as voters, so this corrects its status. */
async function quorumOf(
  client: Client,
  status: LauncherStatus,
): Promise<Omit<ClusterView, 'partitions'>> {
  const { state: found } = await describeQuorum(client)
  const voters = found?.currentVoters ?? []
  const nodes = status.nodes.map((node) =>
    voters.length === 0
      ? node
      : { ...node, votes: voters.some(({ replicaId }) => replicaId === node.id) },
  )
  const hasOthers = voters.some(({ replicaId }) => !nodes.some(({ id }) => id === replicaId))
  const leader = { id: found?.leaderId ?? -1, epoch: found?.leaderEpoch ?? -1 }
  const controller: ControllerView = hasOthers ? { ...leader, hasOtherVoters: true } : leader
  return { status: { ...status, nodes }, controller }
}

/**
 * If more partitions of a topic than this have changed, the changes are summarized instead of
 * listed.
 */
const MAX_LISTED_CHANGES = 4

/** Returns lines that describe the differences between two views. */
export function changesOf(before: ClusterView, after: ClusterView): string[] {
  const lines: string[] = []
  for (const { id, state, program } of after.status.nodes) {
    const was = before.status.nodes.find((node) => node.id === id)
    if (was !== undefined && was.program !== program)
      lines.push(`node ${id} is moving to ${program}`)
    if (was?.state !== state) lines.push(`node ${id} is ${state}`)
  }
  const { controller } = after
  if (controller === null || before.controller === null) return lines
  if (controller.id !== before.controller.id) {
    lines.push(
      controller.id < 0
        ? 'no active controller, election in progress'
        : `node ${controller.id} is the active controller (epoch ${controller.epoch})`,
    )
  }
  const known = new Map(before.partitions.map((partition) => [partition.name, partition]))
  const topics = byTopic(after.partitions)
  for (const [topic, partitions] of topics) {
    const old = partitions.flatMap((now) => {
      const was = known.get(now.name)
      return was === undefined ? [] : [{ was, now }]
    })
    if (old.length === 0)
      lines.push(`${topic}: created with ${partitionCountText(partitions.length)}`)
    else pushAll(lines, changesOfTopic(topic, old))
  }
  for (const topic of byTopic(before.partitions).keys()) {
    if (!topics.has(topic)) lines.push(`${topic}: deleted`)
  }
  return lines
}

interface Change {
  readonly was: PartitionView
  readonly now: PartitionView
}

function changesOfTopic(topic: string, all: readonly Change[]): string[] {
  const most = all[0]!.now.isInternal ? 0 : MAX_LISTED_CHANGES
  const led = all.filter(({ was, now }) => was.leader !== now.leader)
  const lines =
    led.length > most
      ? [`${topic}: leader changed for ${led.length} of its partitions`]
      : led.map(
          ({ was, now }) =>
            `${now.name}: leader ${formatLeader(was.leader)} -> ${formatLeader(now.leader)} (epoch ${now.epoch})`,
        )
  const synced = all.filter(
    ({ was, now }) =>
      was.inSync.length !== now.inSync.length || now.inSync.some((id) => !was.inSync.includes(id)),
  )
  if (synced.length <= most) {
    const changeLines = synced.map(
      ({ was, now }) => `${now.name}: in sync ${list(was.inSync)} -> ${list(now.inSync)}`,
    )
    return [...lines, ...changeLines]
  }
  const ids = new Set(synced.flatMap(({ was, now }) => [...was.inSync, ...now.inSync]))
  for (const id of [...ids].toSorted((a, b) => a - b)) {
    const isIn = ({ inSync }: PartitionView): boolean => inSync.includes(id)
    const gone = synced.filter(({ was, now }) => isIn(was) && !isIn(now)).length
    const back = synced.filter(({ was, now }) => !isIn(was) && isIn(now)).length
    if (gone > 0) lines.push(`${topic}: node ${id} is out of sync in ${partitionCountText(gone)}`)
    if (back > 0) lines.push(`${topic}: node ${id} is in sync again in ${partitionCountText(back)}`)
  }
  return lines
}

function partitionCountText(partitions: number): string {
  return partitions === 1 ? '1 partition' : `${partitions} partitions`
}

function byTopic(partitions: readonly PartitionView[]): Map<string, PartitionView[]> {
  return Map.groupBy(partitions, (partition) => partition.name.replace(/-\d+$/, ''))
}

export interface DrawOptions {
  readonly news?: readonly string[]
  /**
   * The height of the terminal in lines. A topic whose partitions do not fit is summarized in one
   * line.
   */
  readonly height: number
  /**
   * A command that shows every partition. If it is set, all topics are listed, even if the first
   * lines scroll off the screen.
   */
  readonly longer?: string
}

/**
 * Renders the view as lines. To fit them into `height`, large topics are summarized in one row
 * each. If the partition table is still too long, it is truncated unless `longer` is set.
 */
export function renderView(
  view: ClusterView,
  { news = [], height, longer }: DrawOptions,
): string[] {
  const { status, partitions } = view
  // The cluster ID and directory come last, because they never change and long lines are truncated.
  const head = [`${leaderText(view)}; cluster ${status.clusterId} in ${status.directory}`]
  const lack = quorumWarning(view)
  if (lack !== undefined) head.push(lack)
  if (view.controller !== null && (lack !== undefined || view.controller.id < 0))
    head.push('Leaders and in-sync replicas show the last known state, which may be outdated')
  const isKnown = view.controller !== null || partitions.length > 0
  const isMixed = status.nodes.some(({ program }) => program !== SAMSA)
  const nodes = table([
    ['node', 'address', 'state', 'pid', 'leads', 'in sync', isMixed ? 'program' : ''],
    ...status.nodes.map(({ id, address, state, pid, votes, program }) => {
      const own = partitions.filter(({ replicas }) => replicas.includes(id))
      const leads = own.filter((partition) => partition.leader === id).length
      const inSync = own.filter((partition) => partition.inSync.includes(id)).length
      const counts = isKnown ? [`${leads}`, `${inSync} of ${own.length}`] : ['?', '?']
      const name = `${id}${votes ? '' : ' (non-voter)'}`
      return [name, address, state, `${pid ?? '-'}`, ...counts, isMixed ? program : '']
    }),
  ])
  const above = [...head, '', ...nodes]
  const below = news.length === 0 ? [] : ['', ...news]
  if (partitions.length === 0)
    return [...above, ...(isKnown ? ['', 'no topics yet'] : []), ...below]
  const room = Math.max(1, height - above.length - below.length - 2)
  const { rows, isShort } = rowsFor(partitions, room)
  const shownRows =
    longer !== undefined || rows.length <= room ? rows : rows.slice(0, Math.max(1, room - 1))
  const all = table([
    ['partition', 'leader', 'epoch', 'in sync', 'replicas', 'high watermark'],
    ...shownRows,
  ])
  const more = rows.length > shownRows.length ? [`and ${rows.length - shownRows.length} more`] : []
  const hint = longer !== undefined && isShort ? ['', `To see every partition, run: ${longer}`] : []
  return [...above, '', ...all, ...more, ...below, ...hint]
}

function leaderText({ controller, partitions }: ClusterView): string {
  if (controller === null) {
    return partitions.length === 0
      ? 'No node is responding'
      : 'No node is responding. Showing the last known state of the partitions'
  }
  if (controller.id < 0) return 'No active controller'
  return `Active controller: node ${controller.id}, epoch ${controller.epoch}`
}

/** Returns a warning if too few controllers are running for a quorum. */
function quorumWarning({ status, controller }: ClusterView): string | undefined {
  if (controller?.hasOtherVoters === true) return undefined
  const voters = status.nodes.filter(({ votes }) => votes)
  const count = voters.filter(({ state }) => state === 'running').length
  if (count > voters.length / 2) return undefined
  return (
    `No quorum (${count} of ${voters.length} controllers running): leader elections and ` +
    'topic changes are not possible'
  )
}

/**
 * Returns one row per partition. Internal topics, and topics whose partitions do not fit into
 * `room` rows, get a single summary row.
 */
function rowsFor(
  partitions: readonly PartitionView[],
  room: number,
): { readonly rows: string[][]; readonly isShort: boolean } {
  const topics = [...byTopic(partitions)]
  const inOne = new Set(topics.filter(([, [first]]) => first!.isInternal).map(([topic]) => topic))
  let count = topics.reduce((sum, [topic, all]) => sum + (inOne.has(topic) ? 1 : all.length), 0)
  const internal = inOne.size
  for (const [topic, all] of topics.toSorted((one, other) => other[1].length - one[1].length)) {
    if (count <= room || all.length === 1) break
    if (inOne.has(topic)) continue
    inOne.add(topic)
    count -= all.length - 1
  }
  const isLast = ([, [first]]: (typeof topics)[number]): number => (first!.isInternal ? 1 : 0)
  const rows = topics
    .toSorted((one, other) => isLast(one) - isLast(other))
    .flatMap(([topic, all]) => (inOne.has(topic) ? [rowOfTopic(topic, all)] : all.map(rowOf)))
  return { rows, isShort: inOne.size > internal }
}

function rowOf(partition: PartitionView): string[] {
  const { name, leader, epoch, inSync, replicas, highWatermark } = partition
  return [
    name,
    formatLeader(leader),
    `${epoch}`,
    list(inSync),
    list(replicas),
    `${highWatermark ?? '?'}`,
  ]
}

function rowOfTopic(topic: string, all: readonly PartitionView[]): string[] {
  const fullyReplicated = all.filter(
    ({ inSync, replicas }) => inSync.length === replicas.length,
  ).length
  const led = all.filter(({ leader }) => leader >= 0).length
  const ends = all.reduce((sum, { highWatermark }) => sum + (highWatermark ?? 0), 0)
  const sum = all[0]!.isInternal ? '' : `${ends} total`
  return [`${topic} (${all.length})`, `${led} online`, '', `${fullyReplicated} full`, '', sum]
}

function formatLeader(leader: number): string {
  return leader < 0 ? 'none' : `${leader}`
}

function list(ids: readonly number[]): string {
  return ids.length === 0 ? 'none' : ids.join(',')
}
