// Modal dialogs and forms. Escape closes a dialog, and so does a click outside unless the user has
// edited its form. Errors are shown inside it.
import type { ComponentChildren } from 'preact'
import { useContext, useEffect, useRef, useState } from 'preact/hooks'
import { errorMessageOf } from '../api-client.ts'
import { BannerContext } from '../cluster.ts'

interface DialogProps {
  readonly title: string
  readonly onClose: () => void
  readonly children: ComponentChildren
  readonly isWide?: boolean
}

export function Dialog({ title, onClose, children, isWide = false }: DialogProps) {
  const element = useRef<HTMLDialogElement>(null)
  useEffect(() => element.current!.showModal(), [])
  const isEdited = useRef(false)
  return (
    <dialog
      ref={element}
      class={isWide ? 'wide' : ''}
      aria-label={title}
      onClose={onClose}
      onInput={({ target }) => {
        isEdited.current ||= (target as Element).closest('form') !== null
      }}
      onMouseDown={(event) => {
        if (event.target === event.currentTarget && !isEdited.current) onClose()
      }}
    >
      <div class="dialog">
        <header>
          <h1>{title}</h1>
          <button class="button plain icon" aria-label="Close" onClick={onClose}>
            ✕
          </button>
        </header>
        {children}
      </div>
    </dialog>
  )
}

interface ConfirmProps {
  readonly title: string
  readonly text: string
  /** A consequence that the user may not expect. */
  readonly warning?: string | undefined
  readonly action: string
  readonly isDisabled?: boolean
  /** The name that the user must type to confirm an irreversible action. */
  readonly name?: string
  /** The current version of what the action changes. `run` gets the one that the user saw first. */
  readonly version?: string | undefined
  readonly onClose: () => void
  readonly run: (seen: string | undefined) => Promise<unknown>
}

export function Confirm(props: ConfirmProps) {
  const { title, text, warning, action, name, onClose, run } = props
  const seen = useSeen(props.version)
  const [typed, setTyped] = useState('')
  const { isBusy, error, start } = useAction(async () => {
    await run(seen)
    onClose()
  })
  const isReady = !isBusy && props.isDisabled !== true && (name === undefined || typed === name)
  return (
    <Dialog title={title} onClose={onClose}>
      <form
        onSubmit={(event) => {
          event.preventDefault()
          if (isReady) start()
        }}
      >
        <p>{text}</p>
        {warning === undefined ? null : <p class="notice warn">{warning}</p>}
        {name === undefined ? null : (
          <label class="stacked">
            <span>
              Type <code>{name}</code> to confirm
            </span>
            <input
              class="field mono"
              value={typed}
              autofocus
              spellcheck={false}
              onInput={(event) => setTyped(event.currentTarget.value)}
            />
          </label>
        )}
        <Failure error={error} />
        <footer>
          <button type="button" class="button" onClick={onClose}>
            Cancel
          </button>
          <button class="button danger" disabled={!isReady}>
            {action}
          </button>
        </footer>
      </form>
    </Dialog>
  )
}

interface FormProps {
  readonly action: Action<[]>
  /** The label of the submit button. */
  readonly title: string
  readonly isReady: boolean
  readonly onClose: () => void
  readonly children: ComponentChildren
}

/** A dialog's form: its fields, its error message, and the cancel and submit buttons. */
export function Form({ action, title, isReady, onClose, children }: FormProps) {
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault()
        if (isReady) action.start()
      }}
    >
      {children}
      <Failure error={action.error} />
      <footer>
        <button type="button" class="button" onClick={onClose}>
          Cancel
        </button>
        <button class="button main" disabled={action.isBusy || !isReady}>
          {title}
        </button>
      </footer>
    </form>
  )
}

export function Failure({ error }: { readonly error: string | undefined }) {
  const banner = useContext(BannerContext)
  if (error === undefined) return null
  return (
    <p class={error === banner ? 'notice bad in-banner' : 'notice bad'} role="alert">
      {error}
    </p>
  )
}

/** Returns the version with which a dialog was opened, while the page keeps polling. */
export function useSeen(version: string | undefined): string | undefined {
  const seen = useRef(version)
  seen.current ??= version
  return seen.current
}

export interface Action<Words extends readonly unknown[]> {
  readonly isBusy: boolean
  readonly error: string | undefined
  readonly start: (...words: Words) => void
}

/**
 * Wraps an asynchronous action and tracks its busy state and error message. Calls are ignored while
 * the action is running.
 */
export function useAction<Words extends readonly unknown[]>(
  run: (...words: Words) => Promise<unknown>,
): Action<Words> {
  const [isBusy, setIsBusy] = useState(false)
  const [error, setError] = useState<string>()
  // State alone is not enough, because a second key press can arrive before the next render.
  const isRunning = useRef(false)
  const start = async (words: Words): Promise<void> => {
    if (isRunning.current) return
    isRunning.current = true
    setIsBusy(true)
    setError(undefined)
    try {
      await run(...words)
    } catch (failed) {
      setError(errorMessageOf(failed))
    }
    isRunning.current = false
    setIsBusy(false)
  }
  return { isBusy, error, start: (...words) => void start(words) }
}
