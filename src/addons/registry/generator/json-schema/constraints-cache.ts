// Reuses the constraints of a value between records. They depend only on the value's subschemas
// and on the chosen branches, so they are stored in a tree with one step for each of these.
import type { JsonSchema } from '../../formats/json-schema/document.ts'
import type { Json } from '../../formats/json.ts'
import { Constraints, isConditional } from './constraints.ts'

/** Choices can combine in exponentially many ways, so the cache is emptied at this size. */
const MAX_STEPS = 10_000

interface Step {
  readonly next: Map<Json | undefined, Step>
  /** The branches of the next choice, if one remains. */
  branches?: readonly Json[]
  constraints?: Constraints
}

export class ConstraintsCache {
  readonly #document: JsonSchema
  readonly #root: Step = { next: new Map() }
  #steps = 0

  constructor(document: JsonSchema) {
    this.#document = document
  }

  /** The caller may add to the result only if it is conditional. Other results are shared. */
  get(schemas: readonly Json[], choose: (branches: readonly Json[]) => Json): Constraints {
    if (this.#steps > MAX_STEPS) {
      this.#root.next.clear()
      this.#steps = 0
    }
    let step = this.#root
    for (const schema of schemas) step = this.#after(step, schema)
    // This step separates the subschemas from the branches.
    step = this.#after(step, undefined)
    const chosen: Json[] = []
    while (step.branches !== undefined) {
      chosen.push(choose(step.branches))
      step = this.#after(step, chosen.at(-1))
    }
    if (step.constraints !== undefined) return step.constraints
    let isComplete = false
    const constraints = new Constraints(this.#document, (branches) => {
      if (chosen.length > 0) return chosen.shift()!
      const branch = choose(branches)
      if (isComplete) return branch
      step.branches = branches
      step = this.#after(step, branch)
      return branch
    })
    for (const schema of schemas) constraints.add(schema)
    isComplete = true
    if (!isConditional(constraints)) step.constraints = constraints
    return constraints
  }

  #after({ next }: Step, key: Json | undefined): Step {
    let step = next.get(key)
    if (step === undefined) {
      next.set(key, (step = { next: new Map() }))
      this.#steps++
    }
    return step
  }
}
