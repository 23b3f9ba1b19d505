// One attempt to generate a value, as the generators of the individual JSON types see it.
import type { Json } from '../../formats/json.ts'
import type { Draw } from '../draw.ts'
import type { Place } from '../place.ts'
import type { Checker } from './checker.ts'
import type { Constraints } from './constraints.ts'

export interface Attempt {
  readonly constraints: Constraints
  readonly checker: Checker
  readonly place: Place
  readonly draw: Draw
  /** 0 for the first attempt, which is the most readable. Later ones vary their approach. */
  readonly round: number
  /** The examples or the default of this value, including those inside an outer example. */
  readonly samples: readonly Json[]
  /** Whether to prefer variety to samples and hints, because an earlier value was rejected. */
  readonly isVaried: boolean
  /** Generates a valid nested value, or throws UnmetConstraint. */
  readonly generate: (request: ValueRequest) => Json
}

export interface ValueRequest {
  readonly schemas: readonly Json[]
  readonly place: Place
  readonly samples?: readonly Json[]
  readonly isVaried?: boolean
}
