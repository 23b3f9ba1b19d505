// The options of a reset.
import { checkFields, rejectValue } from './arguments.ts'
import { isFromRunner } from './extra-arguments.ts'

/** Options of reset. */
export interface ResetOptions {
  /**
   * Declares that the application has no work left, for example because the test has received its
   * last output. The reset then waits neither for handlers nor for closed clients. Default: false.
   */
  readonly finished?: boolean | undefined
}

export function checkResetOptions(options: unknown): void {
  if (isFromRunner(options)) return
  checkFields('reset options', options, ['finished'])
  const { finished = false } = options as { readonly finished?: unknown }
  if (typeof finished !== 'boolean') rejectValue('finished', finished, 'true or false')
}
