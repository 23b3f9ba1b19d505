// The choices and results of sending dead letters back. The console's page uses this file too.

/**
 * The dead letters to send besides the new ones: none, those that may have been sent back before,
 * or also those that have been.
 */
export const RESEND_CHOICES = ['none', 'unknown', 'all'] as const
export type Resend = (typeof RESEND_CHOICES)[number]

export interface SendBackCounts {
  /** The selected dead letters, by their status before the run. */
  readonly found: { readonly new: number; readonly sent: number; readonly unknown: number }
  /** The dead letters that stay, because a compacted source has a newer record with their key. */
  readonly outdated: number
  /** The records that each topic has received, or would receive in a dry run. */
  readonly targets: readonly { readonly topic: string; readonly count: number }[]
}
