// The playback controls: play, pause, step, speed and the time slider.
import { useMemo, useRef } from 'preact/hooks'
import { EVERYTHING } from '../concepts.ts'
import { phrase, t, translated } from '../language.ts'
import type { Course } from './course.ts'
import { Popover } from './popover.tsx'
import { type Player, SPEEDS } from './player.ts'
import type { Run } from './run.ts'

type Options = Partial<Pick<Player, 'speed' | 'skipsQuiet' | 'showsAll' | 'showsQuorum'>>
type Change = (what: Options) => void

export function Timeline({ player, course }: { readonly player: Player; readonly course: Course }) {
  const showsTime = course.concepts.has('time')
  const { shown, runs } = player
  const { time, end } = useClock(player)
  const change: Change = (what) => {
    Object.assign(player, what)
    player.changed()
  }
  return (
    <footer class="timeline">
      <Buttons {...{ player, change, showsTime }} />
      <div class="track" hidden={!showsTime}>
        {shown.map((run) => (
          <Marks key={run.name} run={run} end={end} isAlone={shown.length === 1} />
        ))}
        <input
          type="range"
          aria-label={t`Time`}
          min={0}
          max={end}
          step="any"
          value={Math.min(time, end)}
          onInput={({ currentTarget }) => player.seek(Number(currentTarget.value))}
        />
      </div>
      <output class="now" aria-live="off">
        {(time / 1000).toFixed(2)} s
      </output>
      {runs.length > 1 && <Runs player={player} />}
      {(course.lesson?.steps[course.step]?.concepts ?? EVERYTHING) !== EVERYTHING && (
        <label class="box">
          <input
            type="checkbox"
            name="everything"
            checked={course.showsEverything}
            onChange={() => {
              course.showsEverything = !course.showsEverything
              player.changed()
            }}
          />
          {t`Show everything`}
        </label>
      )}
      {showsTime && (
        <Popover name="view" label={t`View`} side="end">
          {() => <View {...{ player, change }} />}
        </Popover>
      )}
    </footer>
  )
}

/** The real time between updates of the clock and the slider during playback. */
const CLOCK_MS = 100
/** How far the displayed clock may fall behind, in virtual time. */
const MAX_CLOCK_LAG_MS = 1000

/**
 * Throttles updates of the clock and the slider, because each one causes a page layout and creates
 * garbage. Jumps in time, such as a replay or a single step, update them immediately.
 */
function useClock({ time, end, isPlaying, run }: Player) {
  const shown = useRef({ time, end: 1, run, isComing: true, at: -Infinity })
  const now = performance.now()
  const { isReplaying: isComing } = run
  const isOther = run !== shown.current.run || isComing !== shown.current.isComing
  const hasLeapt = Math.abs(time - shown.current.time) > MAX_CLOCK_LAG_MS
  if (!isPlaying || isOther || hasLeapt || now - shown.current.at >= CLOCK_MS) {
    shown.current = { time, end: scaleOf(end), run, isComing, at: now }
  }
  return shown.current
}

/** Rounds up the end of the slider, because every change requires a new layout of all marks. */
function scaleOf(end: number): number {
  const step = 2 ** Math.floor(Math.log2(Math.max(1, end)) - 6)
  return Math.max(1, Math.ceil(end / step) * step)
}

interface PartProps {
  readonly player: Player
  readonly change: Change
}

function Buttons({ player, change, showsTime }: PartProps & { readonly showsTime: boolean }) {
  const { isPlaying, speed } = player
  return (
    <div class="buttons">
      <button
        type="button"
        class="button icon"
        data-act="back"
        data-repeats
        hidden={!showsTime}
        aria-label={t`Back`}
        title={t`Go back to the previous event (←)`}
        onClick={() => player.back()}
      >
        ←
      </button>
      <button
        type="button"
        class="button main"
        data-act="play"
        data-repeats
        data-playing={isPlaying}
        title={t`Space`}
        onClick={() => player.toggle()}
      >
        {isPlaying ? t`Pause` : t`Play`}
      </button>
      <button
        type="button"
        class="button"
        data-act="step"
        data-repeats
        hidden={!showsTime}
        onClick={() => player.step()}
        title={t`Advance to the next event (→)`}
      >
        {t`Step`}
      </button>
      <span class="pace" title={t`Simulated seconds per real second`}>
        <button
          type="button"
          class="button plain icon"
          data-act="slower"
          data-repeats
          aria-label={t`Slower`}
          disabled={speed === 0}
          onClick={() => change({ speed: speed - 1 })}
        >
          −
        </button>
        <span class="speed">{SPEEDS[speed]}×</span>
        <button
          type="button"
          class="button plain icon"
          data-act="faster"
          data-repeats
          aria-label={t`Faster`}
          disabled={speed === SPEEDS.length - 1}
          onClick={() => change({ speed: speed + 1 })}
        >
          +
        </button>
      </span>
    </div>
  )
}

const CHOICES = [
  ['skipsQuiet', phrase('Fast-forward while the cluster is idle')],
  ['showsQuorum', phrase('Show the metadata log and quorum messages')],
  ['showsAll', phrase('Show heartbeats and empty responses')],
] as const

function View({ player, change }: PartProps) {
  return (
    <div class="settings">
      {CHOICES.filter(
        ([name]) => name !== 'showsQuorum' || player.run.concepts.has('elections'),
      ).map(([name, text]) => (
        <label key={name} class="box">
          <input
            type="checkbox"
            name={name}
            checked={player[name]}
            onChange={() => change({ [name]: !player[name] })}
          />{' '}
          {translated(text)}
        </label>
      ))}
    </div>
  )
}

function Runs({ player }: { readonly player: Player }) {
  const { run, runs, other } = player
  return (
    <div class="runs" role="group" aria-label={t`Runs`}>
      {runs.map((one) => (
        <button
          key={one.name}
          type="button"
          class={`button icon ${one === other ? 'beside' : ''}`}
          aria-pressed={one === run}
          title={
            one.branch === undefined
              ? t`The first run`
              : t`Branched from run ${one.branch.from} at ${(one.branch.at / 1000).toFixed(2)} s`
          }
          onClick={() => player.choose(one)}
        >
          {one.name}
        </button>
      ))}
      <label class="box">
        <input
          type="checkbox"
          name="side-by-side"
          checked={other !== undefined}
          onChange={() => player.compare(other === undefined)}
        />{' '}
        {t`side by side`}
      </label>
    </div>
  )
}

const MAX_MARKS = 200

interface MarksProps {
  readonly run: Run
  readonly end: number
  readonly isAlone: boolean
}

/** Marks actions and failures above the slider. */
function Marks({ run, end, isAlone }: MarksProps) {
  const { moments, branch } = run
  // Memoize the marks, because `end` changes constantly and they do not depend on it.
  const marks = useMemo(() => {
    const important = moments.filter(({ tone }) => tone === 'act' || tone === 'bad')
    return important
      .slice(-MAX_MARKS)
      .map(({ at, tone }, i) => <i key={i} class={tone} style={{ '--at': at }} />)
  }, [moments, moments.length])
  return (
    <div class="marks" aria-hidden="true" style={{ '--end': end }}>
      {!isAlone && <b>{run.name}</b>}
      {marks}
      {branch !== undefined && <i class="fork" style={{ '--at': branch.at }} />}
    </div>
  )
}
