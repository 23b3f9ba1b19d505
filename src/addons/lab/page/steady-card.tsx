// The card of the steady producer, with controls for its rate and its keys.
import { useRef } from 'preact/hooks'
import type { Action } from '../acts.ts'
import { t } from '../language.ts'
import type { ClientRow } from '../tables.ts'
import { Choice } from './choice.tsx'
import { Shown } from './shown.tsx'

export const DEFAULT_INTERVAL_MS = 1000
const INTERVALS_MS = [2000, DEFAULT_INTERVAL_MS, 500]

interface SteadyProps {
  readonly id: string
  readonly flow: NonNullable<ClientRow['flow']>
  readonly topics: readonly string[]
  readonly act: (act: Action) => void
}

export function SteadyCard({ id, flow, topics, act }: SteadyProps) {
  const { topic, everyMs, hasHotKey, written } = flow
  const last = useRef(DEFAULT_INTERVAL_MS)
  if (everyMs > 0) last.current = everyMs
  const change = (what: Partial<typeof flow>): void =>
    act({ topic, everyMs: last.current, hasHotKey, ...what, do: 'flow' })
  const times = [...new Set([...INTERVALS_MS, last.current])].toSorted((a, b) => b - a)
  return (
    <article class="client steady" data-client="steady">
      <h2>
        {t`Steady producer`} <span class="place" data-place={id} />
        <span class="state">{t`${written} written`}</span>
      </h2>
      <div class="options">
        <Choice
          label={t`interval`}
          name="every-ms"
          value={String(last.current)}
          choose={(ms) => change({ everyMs: Number(ms) })}
        >
          {times.map((ms) => [String(ms), `${ms / 1000} s`])}
        </Choice>
        <button
          type="button"
          class="button"
          data-act={everyMs > 0 ? 'stop writing' : 'flow'}
          onClick={() => change(everyMs > 0 ? { everyMs: 0 } : {})}
        >
          {everyMs > 0 ? t`Stop` : t`Start`}
        </button>
        {topics.length > 1 && (
          <Choice
            label={t`to`}
            name="steady-topic"
            value={topic}
            choose={(name) => change({ topic: name })}
          >
            {topics.map((name) => [name, name])}
          </Choice>
        )}
      </div>
      <Shown with="lag">
        <label class="box">
          <input
            type="checkbox"
            name="hot-key"
            checked={hasHotKey}
            onChange={() => change({ hasHotKey: !hasHotKey, everyMs })}
          />{' '}
          {t`one hot key`}
        </label>
      </Shown>
    </article>
  )
}
