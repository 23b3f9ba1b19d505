// A word of Kafka's that explains itself when the mouse or the keyboard comes to it.
import type { ComponentChildren } from 'preact'
import { TERMS, type TermName } from './terms.ts'

interface TermProps {
  readonly name: TermName
  /** Where the explanation opens; at the right edge of a page it needs the end. */
  readonly side?: 'start' | 'end'
  /** In another language. */
  readonly meaning?: string
  /** Default: the name. */
  readonly children?: ComponentChildren
}

export function Term({ name, side = 'start', meaning = TERMS[name], children }: TermProps) {
  return (
    <span class={`term ${side}`} tabIndex={0}>
      {children ?? name}
      <span class="meaning" role="tooltip">
        {meaning}
      </span>
    </span>
  )
}
