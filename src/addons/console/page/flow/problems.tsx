// The problems of a topic or client, each with its fix and a link to its record.
import type { FlowProblem } from '../../flow-contract.ts'
import { RecordLink } from '../components/finding-list.tsx'
import { isWarning } from './graph.ts'

export function ProblemBadge({
  of,
  more = 0,
}: {
  readonly of: FlowProblem
  readonly more?: number
}) {
  return (
    <span class={`badge ${isWarning(of) ? 'bad' : ''}`}>
      {isWarning(of) ? (
        <b role="img" aria-label="Warning">
          {'! '}
        </b>
      ) : null}
      {of.title}
      {more > 0 ? ` +${more}` : ''}
    </span>
  )
}

export function Problems({ of }: { readonly of: readonly FlowProblem[] }) {
  if (of.length === 0) return null
  return (
    <ul class="flow-problems" aria-label="Problems">
      {of.map((problem, i) => (
        <li key={i}>
          <ProblemBadge of={problem} />
          <p>{problem.message}</p>
          {problem.fix === undefined ? null : (
            <p>
              <b>Fix:</b> {problem.fix}
            </p>
          )}
          <RecordLink of={problem} />
        </li>
      ))}
    </ul>
  )
}
