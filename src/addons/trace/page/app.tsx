// The trace page: the diagnosis and the failure, above the viewer.
import { useState } from 'preact/hooks'
import { Beetle } from '../../ui/beetle.tsx'
import { ThemeButton } from '../../ui/theme-button.tsx'
import type { TraceDocument } from '../document.ts'
import { type Selection, Viewer } from './viewer.tsx'

export function App({ trace }: { readonly trace: TraceDocument }) {
  const { timelines, diagnosis } = trace
  const cause =
    diagnosis?.event === undefined
      ? undefined
      : { timeline: timelines.length - 1, event: diagnosis.event }
  const [selection, select] = useState<Selection | undefined>(cause)
  return (
    <div class={timelines.length > 1 ? 'app compared' : 'app'}>
      <Summary trace={trace} showCause={cause && (() => select({ ...cause }))} />
      <main>
        <Viewer timelines={timelines} selection={selection} select={select} />
      </main>
    </div>
  )
}

function Summary(props: { trace: TraceDocument; showCause: (() => void) | undefined }) {
  const { title, failure, failedAt, diagnosis, notices } = props.trace
  const sentence = diagnosis?.sentence
  return (
    <header>
      <div class="title">
        <span class="brand">
          <Beetle /> Samsa trace
        </span>
        <h1>{title}</h1>
        {failure !== undefined && <span class="badge bad">Failed</span>}
        <ThemeButton />
      </div>
      {sentence ? (
        <section class="cause" aria-label="Summary">
          <div>
            {diagnosis.isInferred && <h2>Likely cause</h2>}
            <p class="sentence">{sentence}</p>
            {diagnosis.advice && <p class="advice">{diagnosis.advice}</p>}
          </div>
          {props.showCause && (
            <button type="button" class="button" onClick={props.showCause}>
              Show event
            </button>
          )}
        </section>
      ) : (
        failure !== undefined && <p class="notice">Samsa found no likely cause in the traffic.</p>
      )}
      {failedAt && (
        <p class="failed-line">
          Failed at <span class="mono">{`${failedAt.file}:${failedAt.line}`}</span>{' '}
          {failedAt.code && <code>{failedAt.code}</code>}
        </p>
      )}
      {failure && (
        <details class="failure" open={!sentence}>
          <summary>
            Failure message <span class="mono faint">{failure.split('\n', 1)[0]}</span>
          </summary>
          <pre tabIndex={0}>{failure}</pre>
        </details>
      )}
      {notices.map((notice) => (
        <p class="notice warn">{notice}</p>
      ))}
    </header>
  )
}
