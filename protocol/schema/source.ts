// Collects the source lines of a generated function and hands out unique variable names. compile.ts
// turns the source into a function.

export class Source {
  #lines: string[] = []
  #names = 0

  /** Returns a variable name that is unique within this function. */
  local(prefix: string): string {
    return `${prefix}${this.#names++}`
  }

  line(text: string): void {
    this.#lines.push(text)
  }

  text(): string {
    return this.#lines.join('\n')
  }
}
