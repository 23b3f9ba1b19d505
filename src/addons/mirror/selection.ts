// Which topics and groups a mirror copies: patterns in which * stands for any text and ? for one
// character. They are no regular expressions, because most topic names have dots.

export class Selection {
  readonly #included: ReadonlyMap<string, RegExp>
  readonly #excluded: readonly RegExp[]

  /** Without `included`, all names that are not excluded. */
  constructor(included: readonly string[], excluded: readonly string[] = []) {
    this.#included = new Map(included.map((pattern) => [pattern, expressionOf(pattern)]))
    this.#excluded = excluded.map(expressionOf)
  }

  has(name: string): boolean {
    const matches = (expression: RegExp): boolean => expression.test(name)
    const isIncluded = this.#included.size === 0 || [...this.#included.values()].some(matches)
    return isIncluded && !this.#excluded.some(matches)
  }

  /** The patterns that none of the names fits. */
  unmatched(names: readonly string[]): string[] {
    return [...this.#included]
      .filter(([, expression]) => !names.some((name) => expression.test(name)))
      .map(([pattern]) => pattern)
  }
}

function expressionOf(pattern: string): RegExp {
  const escaped = pattern.replaceAll(/[.+^${}()|[\]\\]/g, String.raw`\$&`)
  return new RegExp(`^${escaped.replaceAll(/\*+/g, '.*').replaceAll('?', '.')}$`, 's')
}
