// The table of current differences between two runs.
import { differencesOf } from '../comparison.ts'
import { t } from '../language.ts'
import type { Player } from './player.ts'

const MAX_ROWS = 9

export function ComparisonView({ player }: { readonly player: Player }) {
  const [one, other] = player.shown
  if (one === undefined || other === undefined) return null
  const differences = differencesOf(one.recording.view, other.recording.view)
  return (
    <section class="comparison" aria-label={t`Differences between the runs`}>
      {differences.length === 0 ? (
        <p class="faint">{t`The two runs do not differ at this moment.`}</p>
      ) : (
        <table>
          <thead>
            <tr>
              <th scope="col">{t`At this moment`}</th>
              <th scope="col">{one.name}</th>
              <th scope="col">{other.name}</th>
            </tr>
          </thead>
          <tbody>
            {differences.slice(0, MAX_ROWS).map(({ what, sides }) => (
              <tr key={what}>
                <th scope="row">{what}</th>
                {sides.map(({ text, tone }, i) => (
                  <td key={i} class={tone}>
                    {text}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </section>
  )
}
