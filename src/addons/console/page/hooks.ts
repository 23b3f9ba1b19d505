// Shared hooks for polling, keyboard shortcuts, text input and browser storage.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { errorMessageOf } from './api-client.ts'

export interface Polled<Response> {
  readonly response: Response | undefined
  /** The last successful response, for dialogs and other state that must outlast an outage. */
  readonly last: Response | undefined
  /** The error message if the latest request failed. `response` is then undefined. */
  readonly error: string | undefined
  readonly reload: () => void
}

/**
 * Sends a request immediately, and repeats it every `intervalMs` while the page is visible (never if
 * `intervalMs` is 0). When `key` changes, the old response is discarded.
 */
export function usePolled<Response>(
  key: string,
  intervalMs: number,
  query: (signal: AbortSignal) => Promise<Response>,
): Polled<Response> {
  const [state, setState] = useState<{ key: string; response?: Response; error?: string }>({ key })
  const [reloads, setReloads] = useState(0)
  const latest = useRef(query)
  latest.current = query
  useEffect(() => {
    const controller = new AbortController()
    let timer: ReturnType<typeof setTimeout> | undefined
    const refresh = async (): Promise<void> => {
      try {
        const response = await latest.current(controller.signal)
        if (!controller.signal.aborted) setState({ key, response })
      } catch (error) {
        if (controller.signal.aborted) return
        setState((before) => ({
          ...(before.key === key ? before : { key }),
          error: errorMessageOf(error),
        }))
      }
      if (!controller.signal.aborted && intervalMs > 0) timer = setTimeout(again, intervalMs)
    }
    const again = (): void => {
      if (document.visibilityState === 'visible') void refresh()
      else timer = setTimeout(again, intervalMs)
    }
    void refresh()
    return () => {
      controller.abort()
      clearTimeout(timer)
    }
  }, [key, intervalMs, reloads])
  const isCurrent = state.key === key
  return {
    response: isCurrent && state.error === undefined ? state.response : undefined,
    last: isCurrent ? state.response : undefined,
    error: isCurrent ? state.error : undefined,
    reload: () => setReloads((before) => before + 1),
  }
}

/**
 * Registers keyboard shortcuts that apply outside input fields and dialogs. `keys` may change on
 * every render.
 */
export function useShortcuts(keys: Readonly<Record<string, (event: KeyboardEvent) => void>>): void {
  const latest = useRef(keys)
  latest.current = keys
  // A plain effect runs after the view is painted, and would miss a key that is pressed in between.
  useLayoutEffect(() => {
    const press = (event: KeyboardEvent): void => {
      if (event.metaKey || event.ctrlKey || event.altKey || event.defaultPrevented) return
      const isTyping = (event.target as Element | null)?.closest('input, textarea, select')
      // The focus leaves a dialog when its button is disabled, so the event's target is no guide.
      if (isTyping || document.querySelector('dialog') !== null) return
      const act = Object.hasOwn(latest.current, event.key) ? latest.current[event.key] : undefined
      if (act === undefined) return
      event.preventDefault()
      act(event)
    }
    addEventListener('keydown', press)
    return () => removeEventListener('keydown', press)
  }, [])
}

/**
 * Holds the text of an input that edits `value`. The text changes when the user types or `value`
 * changes, but not on other renders.
 */
export function useInputText(value: string): readonly [string, (text: string) => void] {
  const [typed, setTyped] = useState(value)
  // This must be a layout effect, because a later effect would overwrite what the user has typed in
  // the meantime.
  useLayoutEffect(() => setTyped(value), [value])
  return [typed, setTyped]
}

type Stored<Value> = readonly [Value, (value: Value) => void]

/** State that is stored in sessionStorage, so it outlives the component within this tab. */
export function useSessionState<Value>(name: string, initial: Value): Stored<Value> {
  return useStored(() => sessionStorage, name, initial)
}

/** State that is stored in localStorage, so it is shared by all tabs and later visits. */
export function useLocalState<Value>(name: string, initial: Value): Stored<Value> {
  return useStored(() => localStorage, name, initial)
}

/** State that is backed by web storage. Calling `storage` throws if the browser blocks access. */
function useStored<Value>(storage: () => Storage, name: string, initial: Value): Stored<Value> {
  const read = (): Value => {
    try {
      const kept = storage().getItem(name)
      return kept === null ? initial : (JSON.parse(kept) as Value)
    } catch {
      return initial
    }
  }
  const [state, setState] = useState(read)
  useEffect(() => {
    // Pick up changes from other tabs, so that this tab does not write stale state back.
    const refresh = ({ key }: StorageEvent): void => {
      if (key === name) setState(read())
    }
    addEventListener('storage', refresh)
    return () => removeEventListener('storage', refresh)
  }, [name])
  const keep = (value: Value): void => {
    setState(value)
    try {
      storage().setItem(name, JSON.stringify(value))
    } catch {
      // The value is too large or storage is blocked, so it lasts only as long as the component.
    }
  }
  return [state, keep]
}
