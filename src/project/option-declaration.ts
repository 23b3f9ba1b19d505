// The declaration of an option, from which the command line, the help and samsa.yaml are read.
import type { InTests } from '../config/keys/key.ts'

export interface OptionDeclaration {
  readonly type: 'string' | 'boolean'
  readonly short?: string
  /** The option may be repeated. */
  readonly multiple?: true
  /** The placeholder for the value in the help, such as `FILE`. */
  readonly value?: string
  readonly doc: string
  /** A shorter text for the help. The reference always has `doc`. */
  readonly brief?: string
  /** The actions that use the option (default: all). See `checkActionOptions`. */
  readonly actions?: readonly string[]
  /**
   * Starts a section of the help, which has this option and those after it. If they all have the
   * same actions, the heading must name them, because the rows do not.
   */
  readonly heading?: string
}

/** An option of `samsa start`. Unless it has `notInFile`, it is also a key of samsa.yaml. */
export type StartOption = OptionDeclaration & {
  /** Which temporary brokers take the option from samsa.yaml. */
  readonly inTests: InTests
  /** Keeps the option out of samsa.yaml. The text says what to do instead. */
  readonly notInFile?: string
} & (
    | { readonly type: 'boolean'; readonly holds?: undefined }
    /** The kind of value, which decides the values that the file may have. */
    | { readonly holds: 'text' | 'path' | 'host' | 'url' | 'port' | 'settings' }
  )

type OptionValue<O extends OptionDeclaration> = O extends { multiple: true }
  ? readonly string[]
  : O extends { type: 'boolean' }
    ? boolean
    : string | undefined

export type OptionValues<Options extends Readonly<Record<string, OptionDeclaration>>> = {
  readonly [Name in keyof Options]: OptionValue<Options[Name]>
}
