// What several views need: answers that are kept fresh, keys, and text that is kept while it is
// typed.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { sentenceOf } from './ask.ts'

export interface Polled<Answer> {
  readonly answer: Answer | undefined
  /** The newest question failed; an earlier answer stays. */
  readonly error: string | undefined
  readonly reload: () => void
}

/** Asks at once, and again after each `everyMs` while the page is visible. A new `key` is another
 * question: its answer replaces the old one. */
export function usePolled<Answer>(
  key: string,
  everyMs: number,
  question: (signal: AbortSignal) => Promise<Answer>,
): Polled<Answer> {
  const [state, setState] = useState<{ key: string; answer?: Answer; error?: string }>({ key })
  const [turn, setTurn] = useState(0)
  const latest = useRef(question)
  latest.current = question
  useEffect(() => {
    const left = new AbortController()
    let timer: ReturnType<typeof setTimeout> | undefined
    const look = async (): Promise<void> => {
      try {
        const answer = await latest.current(left.signal)
        if (!left.signal.aborted) setState({ key, answer })
      } catch (error) {
        if (left.signal.aborted) return
        setState((before) => ({
          ...(before.key === key ? before : { key }),
          error: sentenceOf(error),
        }))
      }
      if (!left.signal.aborted && everyMs > 0) timer = setTimeout(again, everyMs)
    }
    const again = (): void => {
      if (document.visibilityState === 'visible') void look()
      else timer = setTimeout(again, everyMs)
    }
    void look()
    return () => {
      left.abort()
      clearTimeout(timer)
    }
  }, [key, everyMs, turn])
  const isCurrent = state.key === key
  return {
    answer: isCurrent ? state.answer : undefined,
    error: isCurrent ? state.error : undefined,
    reload: () => setTurn((before) => before + 1),
  }
}

/** Keys that mean something outside of text fields. `keys` may change with each rendering. */
export function useKeys(keys: Readonly<Record<string, (event: KeyboardEvent) => void>>): void {
  const latest = useRef(keys)
  latest.current = keys
  useEffect(() => {
    const press = (event: KeyboardEvent): void => {
      if (event.metaKey || event.ctrlKey || event.altKey || event.defaultPrevented) return
      const isTyping = (event.target as Element | null)?.closest('input, textarea, select, dialog')
      if (isTyping) return
      const act = Object.hasOwn(latest.current, event.key) ? latest.current[event.key] : undefined
      if (act === undefined) return
      event.preventDefault()
      act(event)
    }
    addEventListener('keydown', press)
    return () => removeEventListener('keydown', press)
  }, [])
}

/** The text of a field that stands for `value`: typing changes it, and a new `value` does, but no
 * other rendering. */
export function useTyped(value: string): readonly [string, (text: string) => void] {
  const [typed, setTyped] = useState(value)
  // At once: a later effect would overwrite what is typed until then.
  useLayoutEffect(() => setTyped(value), [value])
  return [typed, setTyped]
}

type Stored<Value> = readonly [Value, (value: Value) => void]

/** State that outlives the view, in this window. */
export function useKept<Value>(name: string, initial: Value): Stored<Value> {
  return useStored(() => sessionStorage, name, initial)
}

/** State that this browser keeps for all its windows and later visits. */
export function useRemembered<Value>(name: string, initial: Value): Stored<Value> {
  return useStored(() => localStorage, name, initial)
}

/** `storage` throws where the browser forbids it. */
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
    // Another window has changed it: this one must not write the old state back.
    const look = ({ key }: StorageEvent): void => {
      if (key === name) setState(read())
    }
    addEventListener('storage', look)
    return () => removeEventListener('storage', look)
  }, [name])
  const keep = (value: Value): void => {
    setState(value)
    try {
      storage().setItem(name, JSON.stringify(value))
    } catch {
      // Too large, or forbidden: it is kept as long as the view.
    }
  }
  return [state, keep]
}
