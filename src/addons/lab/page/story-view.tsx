// Lists the narrated events up to the displayed time, newest first.
import { useMemo } from 'preact/hooks'
import { t } from '../language.ts'
import type { Player } from './player.ts'
import type { Run } from './run.ts'

const MAX_MOMENTS = 60

interface StoryProps {
  readonly player: Player
  readonly run: Run
}

export function StoryView({ player, run }: StoryProps) {
  const { moments } = run
  let count = moments.length
  while (count > 0 && moments[count - 1]!.at > player.time) count--
  const isAlone = player.other === undefined
  return useMemo(() => {
    if (count === 0 && !run.concepts.has('failures')) return null
    const known = moments.slice(Math.max(0, count - MAX_MOMENTS), count)
    return (
      <section class="story" aria-label={t`What happened`}>
        <h2>{isAlone ? t`What happened` : t`What happened in ${run.name}`}</h2>
        {count === 0 && <p class="faint">{t`Nothing yet. Write a record, or kill a node.`}</p>}
        <ol>
          {known.toReversed().map(({ at, text, tone }, i) => (
            <li key={count - i} class={tone}>
              <button type="button" onClick={() => player.seek(at)} title={t`Go to this moment`}>
                {(at / 1000).toFixed(2)}
              </button>
              <span>{text}</span>
            </li>
          ))}
        </ol>
      </section>
    )
  }, [moments, count, isAlone])
}
