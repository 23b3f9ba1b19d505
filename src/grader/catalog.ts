// The list of exercises. Each has a folder with the same name in exercises/.
import { closestMatch } from '../../base/nearest.ts'
import { usageFailure } from '../../base/start-failure.ts'
import { type Stage, STAGES } from './course/stages.ts'
import { atLeastOnce } from './scenarios/at-least-once.ts'
import { balances, PAYMENT_TOPICS } from './scenarios/balances.ts'
import { DEAD_LETTER_TOPIC, deadLetters } from './scenarios/dead-letters.ts'
import { exactlyOnce } from './scenarios/exactly-once.ts'
import { EVENT_TOPICS, orderedEvents } from './scenarios/ordered-events.ts'
import { ORDER_TOPICS } from './scenarios/orders.ts'
import { twoInstances } from './scenarios/two-instances.ts'
import type { Trial } from './trial.ts'

export interface Exercise {
  readonly name: string
  readonly title: string
  /** The number of the lab's lesson that prepares for the exercise. */
  readonly lesson: number
  /** The topics that exist at the start, with their partition counts. */
  readonly topics: Readonly<Record<string, number>>
  /** Resolves if the program passes, and rejects with CheckFailure if it fails. */
  readonly scenario: (trial: Trial) => Promise<void>
}

export const EXERCISES: readonly Exercise[] = [
  {
    name: 'ordered-events',
    title: 'Publish events in order, and lose none',
    lesson: 2,
    topics: EVENT_TOPICS,
    scenario: orderedEvents,
  },
  {
    name: 'at-least-once',
    title: 'Process every order, even if you are killed',
    lesson: 4,
    topics: ORDER_TOPICS,
    scenario: atLeastOnce,
  },
  {
    name: 'dead-letters',
    title: 'Survive records that cannot be parsed',
    lesson: 4,
    topics: { ...ORDER_TOPICS, [DEAD_LETTER_TOPIC]: ORDER_TOPICS.orders },
    scenario: deadLetters,
  },
  {
    name: 'two-instances',
    title: 'Share work between instances that come and go',
    lesson: 3,
    topics: ORDER_TOPICS,
    scenario: twoInstances,
  },
  {
    name: 'balances',
    title: 'Keep balances right when payments arrive twice',
    lesson: 12,
    topics: PAYMENT_TOPICS,
    scenario: balances,
  },
  {
    name: 'exactly-once',
    title: 'Transform exactly once, with transactions',
    lesson: 11,
    topics: ORDER_TOPICS,
    scenario: exactlyOnce,
  },
]

/** Everything that `samsa exercise` lists, in the order of its numbers. */
export const CATALOG: readonly (Exercise | Stage)[] = [...EXERCISES, ...STAGES]

/** Finds an exercise or a stage by its name or number. Throws StartFailure. */
export function exerciseNamed(name: string | undefined): Exercise | Stage {
  const found = CATALOG.find((one, index) => one.name === name || String(index + 1) === name)
  if (found !== undefined) return found
  const list = "Run 'samsa exercise' for a list of exercises."
  if (name === undefined) throw usageFailure(`Missing argument NAME. ${list}`)
  const near = closestMatch(
    name,
    CATALOG.map((one) => one.name),
  )
  throw usageFailure(`Unknown exercise '${name}'. ${near ? `Did you mean ${near}?` : list}`)
}
