// The Timeline page. It records the requests of clients on demand, and shows them in the viewer of
// the trace page.
import { useEffect, useMemo, useState } from 'preact/hooks'
import type { Timeline } from '../../../trace/document.ts'
import { type Selection, Viewer } from '../../../trace/page/viewer.tsx'
import './timeline-page.css'
import type { TimelineAction, TimelineInfo } from '../../timeline-contract.ts'
import { callApi, errorMessageOf } from '../api-client.ts'
import { Failure } from '../components/dialog.tsx'
import { usePolled } from '../hooks.ts'

const POLL_INTERVAL_MS = 1000
/** Another tab may resume the recording. */
const PAUSED_POLL_INTERVAL_MS = 5000
const KEEP_ALIVE_INTERVAL_MS = 20_000

export function TimelinePage() {
  const { response, info, error, reload } = useTimeline()
  const [failure, setFailure] = useState<string>()
  // Events move as new ones arrive, so a selection keeps the timeline in which it was made.
  const [held, setHeld] = useState<{ timeline: Timeline; selection: Selection }>()
  const timeline = held?.timeline ?? info?.timeline
  const timelines = useMemo(() => (timeline === undefined ? [] : [timeline]), [timeline])
  const [hasRecorded, setHasRecorded] = useState(false)
  useEffect(() => {
    if (info === undefined || info.state === 'off') setHeld(undefined)
    else setHasRecorded(true)
  }, [info?.state])
  const run = (work: Promise<unknown>): void => {
    setFailure(undefined)
    work.then(reload, (cause: unknown) => setFailure(errorMessageOf(cause)))
  }
  const control = (action: TimelineAction): void => {
    if (action !== 'pause') setHeld(undefined)
    if (action === 'clear' && info?.state !== 'recording') setHasRecorded(false)
    run(callApi('controlTimeline', { action }))
  }
  return (
    <section class="page timeline-page">
      <header class="bar">
        <h1>Timeline</h1>
        <span class="grow" role="status">
          {info && <StateBadge state={info.state} isStale={error !== undefined} />}
        </span>
        {held && (
          <button class="button" onClick={() => setHeld(undefined)}>
            Show latest events
          </button>
        )}
        {info && <Controls info={info} control={control} save={() => run(download())} />}
      </header>
      <Failure error={failure ?? error} />
      {info?.notices.map((notice) => (
        <p class="notice warn">{notice}</p>
      ))}
      {response && 'unavailable' in response && (
        <div class="empty">
          <p>The timeline is not available.</p>
          <p>
            {response.unavailable.split('`').map((part, i) => (i % 2 ? <code>{part}</code> : part))}
          </p>
        </div>
      )}
      {info?.state === 'off' && <NotRecording isLost={hasRecorded} />}
      {timeline && info && info.state !== 'off' && (
        <Viewer
          timelines={timelines}
          selection={held?.selection}
          select={(selection) => setHeld(selection && { timeline, selection })}
          isGrowing
        />
      )}
    </section>
  )
}

interface StateProps {
  readonly state: TimelineInfo['state']
  /** Whether the latest request for the state failed. */
  readonly isStale: boolean
}

function StateBadge({ state, isStale }: StateProps) {
  if (state === 'off') return null
  if (isStale) return <span class="badge bad">Disconnected</span>
  if (state === 'recording') return <span class="badge good">Recording</span>
  return <span class="badge">Paused</span>
}

function NotRecording({ isLost }: { readonly isLost: boolean }) {
  return (
    <>
      {isLost && (
        <p class="notice warn" role="status">
          The recording is gone, because the broker restarted or another tab cleared it.
        </p>
      )}
      <div class="empty">
        <p>Start recording to see what each client writes, receives and commits.</p>
        <p>The timeline includes the keys and values of records.</p>
      </div>
    </>
  )
}

function useTimeline() {
  const [intervalMs, setIntervalMs] = useState(PAUSED_POLL_INTERVAL_MS)
  const polled = usePolled('timeline', intervalMs, (signal) => callApi('timeline', {}, signal))
  const info = polled.last && 'state' in polled.last ? polled.last : undefined
  const isRecording = info?.state === 'recording'
  useEffect(() => {
    setIntervalMs(isRecording ? POLL_INTERVAL_MS : PAUSED_POLL_INTERVAL_MS)
    if (!isRecording) return undefined
    // Polling stops while the tab is hidden, which is when the user runs the application.
    const timer = setInterval(() => {
      callApi('controlTimeline', { action: 'keep-alive' }).catch(() => undefined)
    }, KEEP_ALIVE_INTERVAL_MS)
    return () => clearInterval(timer)
  }, [isRecording])
  return { ...polled, info }
}

interface ControlsProps {
  readonly info: TimelineInfo
  readonly control: (action: TimelineAction) => void
  readonly save: () => void
}

function Controls({ info: { state, timeline }, control, save }: ControlsProps) {
  const isEmpty = timeline.events.length === 0
  return (
    <div class="actions">
      <button
        class="button main"
        onClick={() => control(state === 'recording' ? 'pause' : 'start')}
      >
        {state === 'recording' ? 'Pause' : state === 'off' ? 'Start recording' : 'Resume'}
      </button>
      <button class="button" disabled={isEmpty} onClick={() => control('clear')}>
        Clear
      </button>
      <button class="button" disabled={isEmpty} onClick={save}>
        Save as HTML
      </button>
    </div>
  )
}

async function download(): Promise<void> {
  const { html, fileName } = await callApi('saveTimeline', {})
  const href = URL.createObjectURL(new Blob([html], { type: 'text/html' }))
  Object.assign(document.createElement('a'), { href, download: fileName }).click()
  // Safari reads the URL after the click has returned.
  setTimeout(() => URL.revokeObjectURL(href), 60_000)
}
