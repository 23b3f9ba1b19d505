// A virtualized list. Only the visible rows are rendered, so 10,000 topics or records scroll
// smoothly.
import type { ComponentChildren, RefObject } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'

export const ROW_HEIGHT = 30
/**
 * The number of extra rows rendered above and below the viewport, so that scrolling shows no gaps.
 */
const OVERSCAN_ROWS = 12

interface RowsProps {
  readonly count: number
  readonly row: (index: number) => ComponentChildren
  /** Selects the column layout in console.css, which depends on the window width. */
  readonly kind: 'topics' | 'records' | 'groups' | 'subjects' | 'matches'
  readonly head: ComponentChildren
  readonly label: string
  /** Called when the last row is rendered, so that more rows can be loaded. */
  readonly onEnd?: () => void
  /** Called when the range of rendered rows, [first, last), changes. */
  readonly onSeen?: (first: number, last: number) => void
  readonly scroller?: RefObject<HTMLDivElement | null>
  readonly onScroll?: (top: number) => void
  /** Content shown after the rows, such as an empty state. */
  readonly children?: ComponentChildren
}

export function Rows(props: RowsProps) {
  const { count, row, kind, head, label, onEnd, onScroll, children } = props
  const own = useRef<HTMLDivElement>(null)
  const scroller = props.scroller ?? own
  const [view, setView] = useState({ top: 0, height: 800 })
  useLayoutEffect(() => {
    const element = scroller.current!
    const look = (): void => {
      setView({ top: element.scrollTop, height: element.clientHeight })
    }
    const observer = new ResizeObserver(look)
    observer.observe(element)
    return () => observer.disconnect()
  }, [])
  const first = Math.max(0, Math.floor(view.top / ROW_HEIGHT) - OVERSCAN_ROWS)
  const last = Math.min(count, Math.ceil((view.top + view.height) / ROW_HEIGHT) + OVERSCAN_ROWS)
  useLayoutEffect(() => {
    if (last >= count) onEnd?.()
  }, [last, count])
  useLayoutEffect(() => props.onSeen?.(first, last), [first, last])
  const scrolled = (event: Event): void => {
    const element = event.currentTarget as HTMLDivElement
    setView({ top: element.scrollTop, height: element.clientHeight })
    onScroll?.(element.scrollTop)
  }
  return (
    <div
      class={`rows of-${kind}`}
      ref={scroller}
      onScroll={scrolled}
      role="table"
      aria-label={label}
      aria-rowcount={count + 1}
      tabIndex={0}
    >
      <div class="rows-head" role="row">
        {head}
      </div>
      <div class="rows-all" role="rowgroup" style={{ height: `${count * ROW_HEIGHT}px` }}>
        <div class="rows-seen" style={{ transform: `translateY(${first * ROW_HEIGHT}px)` }}>
          {Array.from({ length: Math.max(0, last - first) }, (_, i) => row(first + i))}
        </div>
      </div>
      {children}
    </div>
  )
}
