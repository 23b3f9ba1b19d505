// A button with a small panel that holds what is needed now and then. Escape and a click beside it
// close it, and so does what it was opened for.
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'

interface PopoverProps {
  readonly label: ComponentChildren
  /** Where the label says too little by itself. */
  readonly title?: string
  readonly name: string
  readonly class?: string
  /** Which of its edges stands where the button's does. */
  readonly side?: 'start' | 'end'
  readonly children: (close: () => void) => ComponentChildren
}

export function Popover({ label, title, name, side = 'start', children, ...rest }: PopoverProps) {
  const [isOpen, setIsOpen] = useState(false)
  const element = useRef<HTMLDivElement>(null)
  const close = (): void => setIsOpen(false)
  // Another kind of effect would be ended only a frame after its element has gone.
  useLayoutEffect(() => {
    if (!isOpen) return undefined
    const panel = element.current!.querySelector<HTMLElement>('.panel')!
    keepInside(panel)
    panel.querySelector<HTMLElement>(':is(input, select, button)')?.focus()
    panel.scrollIntoView({ block: 'nearest' })
    const leave = (event: Event): void => {
      if (!element.current!.contains(event.target as Node)) close()
    }
    addEventListener('mousedown', leave)
    return () => removeEventListener('mousedown', leave)
  }, [isOpen])
  const escape = (event: KeyboardEvent): void => {
    if (event.key !== 'Escape') return
    event.stopPropagation()
    close()
    element.current!.querySelector('button')!.focus()
  }
  return (
    <div class="popover" ref={element} onKeyDown={escape}>
      <button
        type="button"
        class={rest.class ?? 'button'}
        data-open={name}
        aria-label={title}
        title={title}
        aria-expanded={isOpen}
        onClick={() => setIsOpen(!isOpen)}
      >
        {label}
      </button>
      {isOpen && <div class={`panel ${side}`}>{children(close)}</div>}
    </div>
  )
}

const MARGIN_PX = 6

/** Moves a panel sideways where its button stands near the edge of a narrow page. */
function keepInside(panel: HTMLElement): void {
  const room = panel.closest<HTMLElement>('.middle, .lesson, .lab')!
  const [inner, outer] = [panel.getBoundingClientRect(), room.getBoundingClientRect()]
  // Rectangles are enlarged in full screen, and lengths in styles are not.
  const scale = inner.width / panel.offsetWidth
  const roomScale = outer.width / room.offsetWidth
  const [left, width] = [(inner.left - outer.left) / scale, panel.offsetWidth]
  const wanted = Math.max(
    MARGIN_PX,
    Math.min(left, (room.clientWidth * roomScale) / scale - width - MARGIN_PX),
  )
  panel.style.translate = `${wanted - left}px`
}

interface ItemProps {
  readonly name: string
  readonly does: () => void
  readonly children: ComponentChildren
}

export function MenuItem({ name, does, children }: ItemProps) {
  return (
    <button type="button" class="button plain" data-act={name} onClick={does}>
      {children}
    </button>
  )
}
