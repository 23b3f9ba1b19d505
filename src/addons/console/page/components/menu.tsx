// A drop-down menu for less common actions.
import { useLayoutEffect, useRef, useState } from 'preact/hooks'

interface MenuProps {
  readonly label: string
  /** Shown on the button in place of three dots. */
  readonly title?: string
  readonly items: readonly (readonly [title: string, run: () => void])[]
}

export function Menu({ label, title: shown, items }: MenuProps) {
  const [isOpen, setIsOpen] = useState(false)
  const element = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => {
    if (!isOpen) return undefined
    element.current!.querySelector<HTMLElement>('[role=menuitem]')?.focus()
    const close = (event: Event): void => {
      if (!element.current!.contains(event.target as Node)) setIsOpen(false)
    }
    addEventListener('mousedown', close)
    return () => removeEventListener('mousedown', close)
  }, [isOpen])
  const move = (event: KeyboardEvent): void => {
    if (event.key === 'Escape') setIsOpen(false)
    const by = { ArrowDown: 1, ArrowUp: -1 }[event.key]
    if (by === undefined && event.key !== 'Escape') return
    event.preventDefault()
    event.stopPropagation()
    const all = [...element.current!.querySelectorAll<HTMLElement>('[role=menuitem]')]
    const at = all.indexOf(document.activeElement as HTMLElement)
    all[(at + (by ?? 0) + all.length) % all.length]?.focus()
  }
  return (
    <div class="menu" ref={element} onKeyDown={move}>
      <button
        class={shown === undefined ? 'button icon' : 'button'}
        aria-label={label}
        aria-haspopup="menu"
        aria-expanded={isOpen}
        onClick={() => setIsOpen(!isOpen)}
      >
        {shown === undefined ? '⋯' : <span class="clipped">{shown} ▾</span>}
      </button>
      {isOpen ? (
        <div role="menu" aria-label={label}>
          {items.map(([title, run]) => (
            <button
              key={title}
              role="menuitem"
              onClick={() => {
                setIsOpen(false)
                run()
              }}
            >
              {title}
            </button>
          ))}
        </div>
      ) : null}
    </div>
  )
}
