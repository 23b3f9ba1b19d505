// Renders one replica's log: its name and role, and its records in lines and segments.
//
// Segments get a box once a log has rolled, or if its topic sets a segment size or time. A record
// that retention or compaction has removed stays until the next step, or in the sandbox until the
// next action. If records do not fit, these stay in view: the selected one, those that the lesson
// names, and up to 32 that are marked as repeated, skipped or late. If a step acts on groups, only
// their marks appear.
import type { ComponentChildren } from 'preact'
import { useContext } from 'preact/hooks'
import { isAborted } from '../aborted.ts'
import {
  deletableSegments,
  logBytes,
  outdatedOffsets,
  segmentBytes,
  segmentFileName,
  topicSetting,
} from '../cleanup.ts'
import { hasLostResponse } from '../cluster-facts.ts'
import { isSuperseded } from '../divergence.ts'
import { groupsIn } from '../group-facts.ts'
import { t } from '../language.ts'
import { lostFrom } from '../loss.ts'
import { basesOf, type Focus } from '../partition-rows.ts'
import { READABLE_CELL_PX, type Row, type Slot, wrapRow } from '../row-layout.ts'
import type { View } from '../tables.ts'
import { assignmentsIn } from './assignments.tsx'
import { StepInstructions } from './consumer-form.tsx'
import { Countdown } from './countdown.tsx'
import { Word } from './lesson-text.tsx'
import { Cell, FoldedRecords } from './log-cell.tsx'
import { type PlacedSign, placeSigns, problemLabelOf, signsOf } from './log-signs.ts'
import { Shown, useConcepts } from './shown.tsx'

/** The settings that decide what happens to a log's segments. */
const CLEANUP_SETTINGS = ['cleanup.policy', 'retention.bytes', 'retention.ms']

interface LogProps {
  readonly view: View
  readonly node: number
  readonly name: string
  readonly row: Row
  readonly widthPx: number
  readonly focus: Focus
  readonly select: (place: string) => void
}

export function LogView({ view, node, name, row, widthPx, focus, select }: LogProps) {
  const concepts = useConcepts()
  const groups = useMarkedGroups(view)
  const key = `${node}/${name}`
  const log = view.logs.get(key)
  if (log === undefined) return null
  const isMetadata = !view.partitions.has(name)
  const lost = lostFrom(name, view, node)
  // Consumers read from the leader.
  const isRead = view.partitions.get(name)?.leader === node
  const bases = basesOf(view, key, focus.removed)
  const lines = wrapRow(row, bases, widthPx)
  const signs = placeSigns(isRead ? signsOf(view, name, concepts) : [], row, lines, widthPx)
  const outdated = outdatedOffsets(view, key)
  const deletable = deletableSegments(view, key)
  const cell = (slot: Slot) => {
    const own = signs.filter((sign) => sign.slot === slot)
    const { from: offset, isFolded } = slot
    const isOldest = slot === row.slots[0]
    if (isFolded)
      return <FoldedRecords count={countIn(view, key, slot)} isOldest={isOldest} signs={own} />
    const record = view.records.get(`${key}/${offset}`)
    return (
      <Cell
        key={offset}
        {...{ offset, log, record }}
        lost={lost.get(offset)}
        removed={focus.removed.records.get(`${key}/${offset}`)}
        isNext={!isMetadata && slot === row.slots.at(-1)}
        before={view.records.get(`${key}/${offset - 1}`)}
        after={view.records.get(`${key}/${offset + 1}`)}
        isTorn={log.unsynced !== undefined && isTorn(view, key, offset)}
        isOutdated={outdated.has(offset)}
        showsSequence={!isMetadata && hasLostResponse(view)}
        isAborted={isAborted(view, key, offset)}
        mishap={
          isMetadata && isSuperseded(view, node, offset)
            ? t`diverged`
            : problemLabelOf(view, isRead ? groups : [], `${name}/${offset}`, record)
        }
        signs={own}
        isSelected={focus.selected === `${key}/${offset}`}
        select={() => select(`${key}/${offset}`)}
      />
    )
  }
  const isAssigned = assignmentsIn(view).some((one) => one.log === key)
  const states = [
    row.cellPx < READABLE_CELL_PX ? 'dense' : '',
    isRead && groups.length > 0 ? 'is-read' : '',
    bases.length > 0 ? 'boxed' : '',
  ]
  return (
    <div class={`log ${isMetadata ? 'metadata' : ''}`} data-log={key}>
      <LogName {...{ view, node, name }} showsCleanup={bases.length > 0} />
      {isAssigned && <span class="socket" data-socket={key} />}
      <div class={`records ${states.join(' ')}`} style={{ '--cell': `${row.cellPx}px` }}>
        {lines.map((parts, i) => (
          <div key={i} class="line" style={{ '--lanes': lanesOf(signs, i) }}>
            {parts.map(({ base, slots }, j) => (
              <Box key={j} {...{ view, base, slots, deletable, focus }} replica={key}>
                {slots.map(cell)}
              </Box>
            ))}
          </div>
        ))}
      </div>
    </div>
  )
}

/** Returns the groups that the step acts on, or else all, because marks name no group. */
function useMarkedGroups(view: View): string[] {
  const words = useContext(StepInstructions)?.flatMap((line) => line.split(/,? /))
  const named = groupsIn(view).filter((group) => words?.includes(group))
  return named.length > 0 ? named : groupsIn(view)
}

function countIn(view: View, replica: string, { from, to }: Slot): number {
  let count = 0
  for (let offset = from; offset < to; offset++)
    count += Number(view.records.has(`${replica}/${offset}`))
  return count
}

function lanesOf(signs: readonly PlacedSign[], line: number): number {
  return Math.max(0, ...signs.map((sign) => (sign.line === line ? sign.lane + 1 : 0)))
}

/** Returns whether only a part of the batch with this offset reached the replica's disk. */
function isTorn(view: View, replica: string, offset: number): boolean {
  return [...view.batches].some(([at, batch]) => {
    const hasOffset = batch.baseOffset <= offset && offset <= batch.lastOffset
    return batch.isTorn && hasOffset && at.startsWith(`${replica}/`)
  })
}

interface BoxProps extends Pick<LogProps, 'view' | 'focus'> {
  readonly replica: string
  readonly base: number | undefined
  readonly slots: readonly Slot[]
  readonly deletable: readonly number[]
  readonly children: ComponentChildren
}

/**
 * Renders adjacent cells, in the box of their segment if they have one. The box is open on a side
 * where the segment continues in a fold or on another line.
 */
function Box({ view, replica, base, slots, deletable, focus, children }: BoxProps) {
  if (base === undefined) return <ol class="part">{children}</ol>
  const file = segmentFileName(base)
  const bytes =
    segmentBytes(view, replica, base) ?? focus.removed.segments.get(`${replica}/${base}`)
  const { segments, end } = view.logs.get(replica)!
  const before = slots[0]!.from > base ? 'open-start' : ''
  const after = slots.at(-1)!.to < (segments.find((one) => one > base) ?? end) ? 'open-end' : ''
  const state = base === segments.at(-1) ? 'active' : segments.includes(base) ? 'closed' : 'deleted'
  const words = [
    { active: t`active`, deleted: t`deleted`, closed: '' }[state],
    deletable.includes(base) && t`deletable`,
  ]
  return (
    <div class={`segment ${state} ${before} ${state === 'deleted' ? '' : after}`}>
      <p class="file" title={file}>
        <span class="mono">…{file.slice(-Math.max(8, String(base).length + 4))}</span>
        <span>
          {view.files.size > 0 && `${bytes ?? 0} B `}
          <b>{words.filter(Boolean).join(', ')}</b>
        </span>
      </p>
      <ol>{children}</ol>
    </div>
  )
}

interface NameProps extends Pick<LogProps, 'view' | 'node' | 'name'> {
  readonly showsCleanup: boolean
}

function LogName({ view, node, name, showsCleanup }: NameProps) {
  const concepts = useConcepts()
  const key = `${node}/${name}`
  const { state, epoch, unsynced } = view.logs.get(key)!
  const partition = view.partitions.get(name)
  const timeout = view.timeouts.get(key)
  const members = [...view.groups.values()].flatMap((group) => Object.entries(group.members))
  // After a poll timeout, the consumer gives up its partitions before the coordinator knows.
  const isOut = (member: string) =>
    [...view.clients.values()].some((one) => one.name === member && one.state === 'thrown out')
  const owners = members.flatMap(([member, assigned]) =>
    assigned.includes(name) && !isOut(member) ? member : [],
  )
  return (
    <div class="log-name">
      <span class="mono">{partition === undefined ? t`metadata` : name}</span>
      {(concepts.has('partitions') || concepts.has('replicas')) && (
        <Role
          leads={state === 'leader'}
          isReplaced={
            partition !== undefined && partition.epoch > epoch && partition.leader !== node
          }
          hasUnsynced={unsynced !== undefined}
          isInSync={partition?.inSync.includes(node)}
          isDown={['down', 'failed'].includes(view.nodes.get(String(node))!.state)}
        />
      )}
      <Shown with="epochs">
        <span class="epoch">{partition === undefined ? t`term ${epoch}` : t`epoch ${epoch}`}</span>
      </Shown>
      {showsCleanup && <span class="cleanup">{cleanupText(view, key)}</span>}
      {concepts.has('groups') && partition?.leader === node && owners.length > 0 && (
        <b class="owners">{t`assigned to ${owners.join(', ')}`}</b>
      )}
      {timeout !== undefined && <Countdown timeout={timeout} />}
    </div>
  )
}

/** Returns the size of a replica's log, and the settings that limit it. */
function cleanupText(view: View, replica: string): string {
  const bytes = logBytes(view, replica)
  const settings = CLEANUP_SETTINGS.flatMap((key) => {
    const value = topicSetting(view, replica, key)
    return value === undefined ? [] : `${key}=${value}`
  })
  return [...(bytes === undefined ? [] : [`${bytes} B`]), ...settings].join(', ')
}

interface RoleProps {
  readonly leads: boolean
  /** Whether the controller has taken the leadership away, which the node may not know yet. */
  readonly isReplaced: boolean
  readonly hasUnsynced: boolean
  /** Whether the replica is in the ISR. It is undefined for the metadata log, which has no ISR. */
  readonly isInSync: boolean | undefined
  readonly isDown: boolean
}

function Role({ leads, isReplaced, hasUnsynced, isInSync, isDown }: RoleProps) {
  if (isDown)
    return <span class="role on-disk badge">{hasUnsynced ? t`power lost` : t`on disk`}</span>
  if (leads && isReplaced) return <span class="role badge warn">{t`outdated leader`}</span>
  if (leads) {
    return (
      <span class="role leader badge good">
        <Word name="leader" />
      </span>
    )
  }
  if (isInSync === undefined) return <span class="role follower badge">{t`follower`}</span>
  if (isInSync) return <span class="role in-sync badge">{t`in sync`}</span>
  return <span class="role behind badge bad">{t`out of sync`}</span>
}
