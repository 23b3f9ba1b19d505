// Renders one run: the clients on the left, a lane for each node, and the messages in flight.
// Unchanged parts are not rendered again.
import { useMemo } from 'preact/hooks'
import { type Action, describeAction } from '../acts.ts'
import { t } from '../language.ts'
import type { Step } from '../lesson.ts'
import type { Moment } from '../story.ts'
import { Assignments } from './assignments.tsx'
import { Consumers, Producers } from './clients.tsx'
import { KeyNumbers } from './colours.ts'
import { ShownTime } from './countdown.tsx'
import { useDiskPlace } from './disk/disk-place.ts'
import { DiskView } from './disk/disk-view.tsx'
import { Messages } from './messages.tsx'
import { Nodes } from './nodes.tsx'
import type { Player } from './player.ts'
import { useRoom } from './room.ts'
import type { Run } from './run.ts'
import { StoryView } from './story-view.tsx'
import { useSubjectInView } from './subject.ts'
import { TopicBar } from './topic-bar.tsx'

/** How long an important event stays in the caption, in virtual time. */
const CAPTION_MS = 2500

interface StageProps {
  readonly player: Player
  readonly run: Run
  readonly step: Step | undefined
  readonly isDone: boolean
  /** The values that the lesson has named so far. */
  readonly values: ReadonlySet<string>
  /** The last event before the lesson's step, if that is known. */
  readonly eventBeforeStep: number | undefined
  readonly selected: string | undefined
  readonly select: (record: string) => void
}

export function Stage(props: StageProps) {
  const { player, run, step, isDone, values, eventBeforeStep, selected, select } = props
  const { time, showsAll } = player
  const { concepts } = run
  const showsQuorum = player.showsQuorum && concepts.has('elections')
  const layout = concepts.has('replicas') ? '' : 'leaders-only'
  const { recording } = run
  const { view, shown } = recording
  const { field, room, recordPx } = useRoom()
  const act = (what: Action): void => player.act(what, run)
  const [place, show] = useDiskPlace(player, run, step)
  const done = isDone && step?.checks.length !== 0 ? step : undefined
  useSubjectInView(run, { isAlone: player.other === undefined, recordPx, done, place })
  const showDisk = (node: number): void => show({ node })
  const disk = useMemo(
    () => place && <DiskView {...{ view, place, act, show }} />,
    [run, shown, place],
  )
  const focus = useMemo(
    () => ({ removed: recording.removedSince(eventBeforeStep), values, selected }),
    [run, shown, values, eventBeforeStep, selected],
  )
  const cluster = useMemo(
    () => (
      <KeyNumbers.Provider value={recording.keys}>
        <Producers view={view} act={act} />
        <Nodes {...{ view, act, room, showsQuorum, focus, select, showDisk }} />
        <Consumers view={view} act={act} />
        <Assignments view={view} />
      </KeyNumbers.Provider>
    ),
    [focus, room, showsQuorum],
  )
  const topics = useMemo(() => <TopicBar view={view} act={act} />, [run, shown])
  return (
    <section class="stage" aria-label={t`Run ${run.name}`} data-run={run.name}>
      {player.other !== undefined && <RunHeader player={player} run={run} />}
      <Caption run={run} time={time} />
      {disk}
      {concepts.has('settings') && topics}
      <div class={`field-of-play ${layout}`} style={{ '--tall': `${recordPx}px` }} ref={field}>
        <ShownTime.Provider value={time}>{cluster}</ShownTime.Provider>
        <Messages
          {...{ view, time, showsAll, showsQuorum }}
          selected={player.selected?.run === run ? player.selected.message.id : undefined}
          select={(message) => {
            player.selected = { run, message }
            player.isPlaying = false
            player.changed()
          }}
        />
      </div>
      <StoryView player={player} run={run} />
    </section>
  )
}

/** Shows the name of a run and the action at which it branched. */
function RunHeader({ player, run }: { readonly player: Player; readonly run: Run }) {
  const { branch, ownActs } = run
  const [first] = ownActs
  const since = t`branched at ${((branch?.at ?? 0) / 1000).toFixed(2)} s`
  const what = first === undefined ? since : `${since}: ${describeAction(first.act, run.concepts)}`
  return (
    <header class="run-head">
      <b class="run-name">{run.name}</b>
      <span>{branch === undefined ? t`original run` : what}</span>
      <button
        type="button"
        class="button plain"
        onClick={() => {
          player.choose(run)
          player.compare(false)
        }}
      >
        {t`Show only this run`}
      </button>
    </header>
  )
}

/** Shows the latest narration as a caption above the cluster. */
function Caption({ run, time }: { readonly run: Run; readonly time: number }) {
  const last = lastOf(run.moments, time)
  if (run.isReplaying && run.hasPast) {
    return (
      <p class="caption" role="status">
        {t`Replaying the run…`}
        <progress value={run.progress} aria-label={t`Replay progress`} />
      </p>
    )
  }
  if (last === undefined)
    return <p class="caption">{t`Nothing has happened in this cluster yet.`}</p>
  const isNews = time - last.at < CAPTION_MS
  return (
    <p class={`caption ${last.tone} ${isNews ? 'news' : ''}`} role="status">
      {last.text}
    </p>
  )
}

/**
 * Returns the narration for the caption. A recent important event takes precedence over the latest
 * one, unless the user has acted since.
 */
function lastOf(moments: readonly Moment[], time: number): Moment | undefined {
  let last = moments.length - 1
  while (last >= 0 && moments[last]!.at > time) last--
  for (let i = last; i >= 0 && time - moments[i]!.at < CAPTION_MS; i--) {
    if (moments[i]!.isNews) return moments[i]
    if (moments[i]!.tone === 'act') break
  }
  return moments[last]
}
