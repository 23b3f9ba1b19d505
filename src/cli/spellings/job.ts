// The types of the table of other tools' spellings, and the command that is built from it.

export interface OptionSpelling {
  /** The other tools' names for the option, separated by spaces. */
  readonly names: string
  /** The row applies to values that match. Without this, the option takes no value. */
  readonly value?: RegExp
  /** The row applies only if no value follows, because Samsa has a homonym that takes one. */
  readonly isBare?: true
  /** The spelling is also valid in Samsa, so it is corrected only beside another mistake. */
  readonly isAmbiguous?: true
  /** The row does not apply beside this option, which gives the spelling a meaning in Samsa. */
  readonly unless?: string
  /**
   * Samsa's spelling: an option with its value, an operand, `< FILE`, `| TEXT` for the input, or
   * nothing. `$1` is a group of `value`. If this is missing, no command is certain.
   */
  readonly to?: string | ((value: string) => readonly string[] | undefined)
  /** A fact for the job's `finish`. */
  readonly mark?: Mark
  readonly note?: string
}

export type Mark = 'exit' | 'from-end' | 'keys' | 'execute' | 'detailed' | 'credentials'

export interface Job {
  /**
   * A regular expression for the leading words. A mode such as --create or -C counts as a leading
   * word wherever it stands.
   */
  readonly spelling: string
  /** Further restricts the job, by the words after the leading ones. */
  readonly when?: (words: readonly string[]) => boolean
  /** Samsa's command. If this is missing, `note` is the whole advice. */
  readonly command?: string
  readonly options?: readonly OptionSpelling[]
  /** The operands that Samsa's command does not need, such as the name of a container. */
  readonly surplus?: RegExp
  /** The tool of `samsa kafka` that takes Apache Kafka's options for this job. */
  readonly tool?: string
  /** Applies the rules that concern several options, such as the other tool's defaults. */
  readonly finish?: (draft: Draft) => void
  readonly note?: string
}

/** A corrected command while it is being built. */
export class Draft {
  command: string
  operands: string[] = []
  options: (readonly [name: string, value?: string])[] = []
  input: readonly [operator: string, text: string] | undefined
  readonly marks = new Set<Mark>()
  /** Advice that is needed even beside the whole command. */
  readonly notes = new Set<string>()
  /** Advice on single options, in case there is no whole command. It never has their values. */
  readonly renames = new Set<string>()
  /** The options that neither Samsa nor the table knows. */
  readonly unknown: string[] = []
  /** Whether the user has written anything that only another tool accepts. */
  isForeign = false
  isCertain = true

  constructor(command: string) {
    this.command = command
  }

  has(...names: readonly string[]): boolean {
    return this.options.some(([name]) => names.includes(name))
  }

  add(name: string, value?: string): void {
    if (this.options.some((option) => option[0] === name && option[1] === value)) return
    this.options.push(value === undefined ? [name] : [name, value])
  }

  remove(name: string): void {
    this.options = this.options.filter((option) => option[0] !== name)
  }
}
