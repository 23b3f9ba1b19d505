// Finds how many levels the smallest value of a type needs. Recursion ends if a generator keeps
// choosing the alternative with the lowest height.

const MAX_HEIGHT = 24

type Fits<Type> = (type: Type, height: number) => boolean
/** Decides whether a type has a value within `height` levels, using `fits` for its parts. */
type Rule<Type> = (type: Type, height: number, fits: Fits<Type>) => boolean

export class Heights<Type> {
  readonly #rule: Rule<Type>
  readonly #known = new Map<Type, boolean[]>()

  constructor(rule: Rule<Type>) {
    this.#rule = rule
  }

  lowest<Each extends Type>(types: readonly Each[]): readonly Each[] {
    for (let height = 0; types.length > 1 && height <= MAX_HEIGHT; height++) {
      const found = types.filter((type) => this.#fits(type, height))
      if (found.length > 0) return found
    }
    return types
  }

  /** Omits the types that recurse endlessly, unless all do. */
  finite<Each extends Type>(types: readonly Each[]): readonly Each[] {
    const found = types.filter((type) => this.#fits(type, MAX_HEIGHT))
    return found.length > 0 ? found : types
  }

  readonly #fits: Fits<Type> = (type, height) => {
    if (height < 0) return false
    if (!this.#known.has(type)) this.#known.set(type, [])
    const known = this.#known.get(type)!
    if (known[height] === undefined) {
      // A type that needs itself at the same height does not fit.
      known[height] = false
      known[height] = this.#rule(type, height, this.#fits)
    }
    return known[height]
  }
}
