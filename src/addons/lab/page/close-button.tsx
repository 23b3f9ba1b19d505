// The button that closes a panel.
import { t } from '../language.ts'

export function CloseButton({ close }: { readonly close: () => void }) {
  return (
    <button
      type="button"
      class="button icon plain"
      data-act="close"
      aria-label={t`Close`}
      onClick={close}
    >
      ×
    </button>
  )
}
