// A sequence is a list of steps from one family. A step is only a kind and a seed: it builds its
// requests from a model of the clients, of which each broker has its own. So IDs never cross
// between the brokers, and a sequence stays valid if shrinking removes any of its steps.
import { Dice } from './dice.ts'
import type { Session } from './session.ts'

export interface Step {
  readonly kind: string
  readonly seed: number
}

export interface Sequence {
  readonly family: Family
  readonly seed: number
  readonly steps: readonly Step[]
}

export type Player = (step: Step) => Promise<unknown>

export interface Family {
  readonly name: string
  /** The number of steps in a sequence. */
  readonly length: number
  /** The feature that must be enabled on the clusters. */
  readonly feature?: string
  readonly weights: ReadonlyMap<string, number>
  /** Creates the topics and the client model on one broker. */
  start(session: Session, seed: number): Promise<Player>
}

export type StepKinds<Model> = Readonly<
  Record<string, readonly [weight: number, run: (model: Model, dice: Dice) => unknown]>
>

/** The kind of the step that restarts both brokers. A sequence has at most one. */
export const RESTART = 'restart'
/** Kinds with at least this weight occur in every sequence. */
const ESSENTIAL_WEIGHT = 8

export function defineFamily<Model>(
  spec: Pick<Family, 'name' | 'length' | 'feature'> & {
    readonly setUp: (session: Session, dice: Dice) => Promise<Model>
    readonly kinds: StepKinds<Model>
    /** Reads all visible state. It runs after the restart and as the last step. */
    readonly inspect: (model: Model) => Promise<void>
  },
): Family {
  const { setUp, kinds, inspect, ...rest } = spec
  return {
    ...rest,
    weights: new Map(Object.entries(kinds).map(([kind, [weight]]) => [kind, weight])),
    async start(session, sequenceSeed) {
      const model = await setUp(session, new Dice(~sequenceSeed))
      return async ({ kind, seed }) => (kinds[kind]?.[1] ?? inspect)(model, new Dice(seed))
    },
  }
}

export function drawSequence(family: Family, seed: number, restarts: boolean): Sequence {
  const dice = new Dice(seed)
  // Swarm testing: each sequence omits some kinds, so that the others interact more often.
  const kinds = [...family.weights]
    .filter(([, weight]) => weight >= ESSENTIAL_WEIGHT || dice.chance(0.7))
    .flatMap(([kind, weight]) => Array.from({ length: weight }, () => kind))
  const { length } = family
  const steps = Array.from({ length }, () => ({ kind: dice.oneOf(kinds), seed: dice.seed() }))
  if (restarts) steps[dice.int(1, length - 2)] = { kind: RESTART, seed: 0 }
  steps[length - 1] = { kind: 'inspect', seed: 0 }
  return { family, seed, steps }
}
