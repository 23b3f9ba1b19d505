// Animates the messages that are in flight. Clicking a message opens its details.
import type { RefObject } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { shortened } from '../../../../base/printable.ts'
import { showsMessage, showsSummary } from '../concepts.ts'
import { PRODUCER } from '../cluster-facts.ts'
import { translated } from '../language.ts'
import type { Message, View } from '../tables.ts'
import { arc, centresIn, type Curve, line, pathOf, type Point, pointAt } from './geometry.ts'
import { isMain } from './pace.ts'
import { useConcepts } from './shown.tsx'

const MAX_LABEL_LENGTH = 26
/**
 * The maximum bend of the arc between two nodes, so that messages stay in the gap between the
 * clients and the nodes.
 */
const MAX_BEND_PX = 100

interface MessagesProps {
  readonly view: View
  readonly time: number
  readonly showsAll: boolean
  readonly showsQuorum: boolean
  readonly selected: number | undefined
  readonly select: (message: Message) => void
}

export function Messages({ view, time, selected, select, ...shows }: MessagesProps) {
  const layer = useRef<HTMLDivElement>(null)
  const concepts = useConcepts()
  const shown = [...view.messages.values()].filter(
    (message) => isShown(message, shows) && showsMessage(concepts, view, message),
  )
  const nodes = concepts.has('replicas') || shows.showsQuorum ? [...view.nodes.keys()] : []
  useMessagePositions(layer, (places) => {
    for (const element of layer.current!.querySelectorAll<HTMLElement>('[data-message]')) {
      const message = view.messages.get(element.dataset['message']!)
      const curve = message === undefined ? undefined : curveOf(message, places)
      element.style.visibility = curve === undefined ? 'hidden' : 'visible'
      if (message === undefined || curve === undefined) continue
      const { x, y } = pointAt(curve, partOf(message, time, view))
      element.style.transform = `translate(${x.toFixed(1)}px, ${y.toFixed(1)}px)`
      // Centre the label on its message, unless the left edge of the stage would clip it.
      const label = element.querySelector('span')
      if (label !== null) label.style.translate = `max(${(-x).toFixed(1)}px, -50%) -50%`
    }
    return [...view.clients.keys()].every((id) => places.has(Number(id)))
  })
  return (
    <>
      <svg class="links" aria-hidden="true">
        {nodes.flatMap((from) =>
          nodes
            .filter((to) => to !== from)
            .map((to) => (
              <path
                key={`${from}>${to}`}
                data-link={`${from}>${to}`}
                class={view.cuts.has(`${from}>${to}`) ? 'cut' : ''}
              />
            )),
        )}
      </svg>
      <div class="messages" ref={layer}>
        {shown.map((message) => (
          <MessageMarker
            key={message.id}
            {...{ message, select }}
            isSelected={selected === message.id}
          />
        ))}
      </div>
    </>
  )
}

interface MessageMarkerProps {
  readonly message: Message
  readonly isSelected: boolean
  readonly select: (message: Message) => void
}

function MessageMarker({ message, isSelected, select }: MessageMarkerProps) {
  const { id, api, text, records, error, isRequest, isQuorum } = message
  const kind =
    error !== null ? 'wrong' : records.length > 0 ? 'carries' : isMain(message) ? 'main' : 'small'
  const label = records.length > 0 ? records.join(', ') : (error ?? translated(text))
  const title = showsSummary(useConcepts(), message) ? `${api}: ${translated(text)}` : api
  return (
    <button
      type="button"
      data-message={id}
      class={`message ${kind} ${isRequest ? 'request' : 'reply'} ${isQuorum ? 'quorum' : ''} ${isSelected ? 'selected' : ''}`}
      onClick={() => select(message)}
      title={title}
    >
      {kind !== 'small' && <span>{shortened(label, MAX_LABEL_LENGTH, '…')}</span>}
    </button>
  )
}

function isShown(
  message: Message,
  shows: Pick<MessagesProps, 'showsAll' | 'showsQuorum'>,
): boolean {
  if (message.isQuorum && !shows.showsQuorum) return false
  return shows.showsAll || !message.isRoutine
}

/**
 * Positions the messages and draws the links. Element positions are cached, because measuring every
 * frame would cost more than all other work. They are measured again after a resize, or when `move`
 * returns false because a position is missing.
 */
function useMessagePositions(
  layer: RefObject<HTMLDivElement | null>,
  move: (places: ReadonlyMap<number, Point>) => boolean,
): void {
  const places = useRef<ReadonlyMap<number, Point> | undefined>(undefined)
  const latest = useRef(move)
  latest.current = move
  const draw = (): void => {
    if (places.current !== undefined && latest.current(places.current)) return
    const stage = layer.current!.parentElement!
    places.current = placesIn(stage)
    drawLinks(stage, places.current)
    latest.current(places.current)
  }
  useLayoutEffect(draw)
  useLayoutEffect(() => {
    const stage = layer.current!.parentElement!
    const observer = new ResizeObserver(() => {
      places.current = undefined
      draw()
    })
    for (const part of [stage, ...stage.querySelectorAll('.clients, .nodes')]) {
      observer.observe(part)
    }
    return () => observer.disconnect()
  }, [useConcepts()])
}

function drawLinks(stage: Element, places: ReadonlyMap<number, Point>): void {
  for (const element of stage.querySelectorAll<SVGPathElement>('[data-link]')) {
    const [from = 0, to = 0] = element.dataset['link']!.split('>').map(Number)
    const curve = curveOf({ from, to }, places)
    if (curve !== undefined) element.setAttribute('d', pathOf(curve))
  }
}

function placesIn(stage: Element): Map<number, Point> {
  return new Map(Array.from(centresIn(stage, 'place'), ([id, point]) => [Number(id), point]))
}

function curveOf(
  { from, to }: Pick<Message, 'from' | 'to'>,
  places: ReadonlyMap<number, Point>,
): Curve | undefined {
  const start = places.get(from)
  const end = places.get(to)
  if (start === undefined || end === undefined) return undefined
  const isBetweenNodes = from < 100 && to < 100
  if (!isBetweenNodes) return line(start, end)
  // On a narrow stage, the clients are above the nodes instead of to their left.
  const gap = start.x - (places.get(PRODUCER)?.x ?? 0)
  return arc(start, end, Math.min(MAX_BEND_PX, gap > 0 ? gap * 0.85 : start.x * 0.8))
}

/** Returns how far a message has travelled, from 0 to 1. It stops halfway along a cut link. */
function partOf({ from, to, sentAt, due }: Message, time: number, view: View): number {
  const part = due === null ? 1 : (time - sentAt) / Math.max(1, due - sentAt)
  const isCut = due === null || view.cuts.has(`${from}>${to}`)
  return Math.max(0, Math.min(part, isCut ? 0.5 : 1))
}
