// A Kafka term that shows its definition on hover or keyboard focus.
import type { ComponentChildren } from 'preact'
import { TERMS, type TermName } from './terms.ts'

interface TermProps {
  readonly name: TermName
  /** The edge at which the tooltip is aligned. Use `end` near the right edge of the page. */
  readonly side?: 'start' | 'end'
  /** Overrides the definition, for example with a translation. */
  readonly meaning?: string
  /** The text to show (default: the name of the term). */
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
