// Queues the responses of one connection in request order, and tracks which are ready and their
// total size. The connection decides when to send them.
import type { Part } from '../../protocol/wire/part.ts'
import type { ResponseSlot, SlotOwner } from './response-slot.ts'

/** The responses that can be sent now. */
export interface ReadyResponses {
  /** Null if there is nothing to send. */
  readonly parts: readonly Part[] | null
  /** The function to call after the parts are sent. */
  readonly release: (() => void) | null
  /** True if the next slot in the queue requests that the connection be closed. */
  readonly isEnd: boolean
}

export class ResponseQueue<Owner extends SlotOwner<Owner>> {
  #head: ResponseSlot<Owner> | null = null
  #tail: ResponseSlot<Owner> | null = null
  #readyBytes = 0

  isEmpty(): boolean {
    return this.#head === null
  }

  /**
   * Returns the size of the responses that are waiting for the end of the tick or for an earlier
   * response.
   */
  readyBytes(): number {
    return this.#readyBytes
  }

  add(slot: ResponseSlot<Owner>): void {
    if (this.#tail === null) this.#head = slot
    else this.#tail.next = slot
    this.#tail = slot
  }

  responded(slot: ResponseSlot<Owner>): void {
    this.#readyBytes += slot.byteLength()
  }

  /**
   * Removes the completed responses from the front, stopping at a slot that is pending or closes
   * the connection.
   */
  takeReady(): ReadyResponses {
    let parts: Part[] | null = null
    let release: (() => void) | null = null
    /** A range that is not in `parts` yet, because the next response may be adjacent to it. */
    let slab: Buffer | null = null
    let from = 0
    let to = 0
    let slot = this.#head
    while (slot !== null && slot.state !== 'waiting' && slot.state !== 'rejected') {
      this.#readyBytes -= slot.byteLength()
      const isNeighbour = slot.slab === slab && slot.from === to
      if (slab !== null && !isNeighbour && (slot.slab !== null || slot.parts !== null)) {
        parts = appendPart(parts, slab.subarray(from, to))
        slab = null
      }
      if (slot.slab !== null) {
        if (slab === null) from = slot.from
        slab = slot.slab
        to = slot.to
      } else if (slot.parts !== null) {
        for (const part of slot.parts) parts = appendPart(parts, part)
      }
      if (slot.release !== null) release = chainCallbacks(release, slot.release)
      slot.parts = null
      slot.slab = null
      slot.release = null
      slot.state = 'done'
      slot = slot.next
    }
    if (slab !== null) parts = appendPart(parts, slab.subarray(from, to))
    this.#head = slot
    if (slot === null) this.#tail = null
    return { parts, release, isEnd: slot !== null && slot.state === 'rejected' }
  }

  /** Whether any request is parked, which means that it is pending and its order is not fixed. */
  hasParked(): boolean {
    for (let slot = this.#head; slot !== null; slot = slot.next) if (isParked(slot)) return true
    return false
  }

  /** Abandons the parked requests, so that they do not block later responses. */
  abandonParked(): void {
    for (let slot = this.#head; slot !== null; slot = slot.next) if (isParked(slot)) slot.abandon()
  }

  abandonAll(): void {
    let slot = this.#head
    this.#head = null
    this.#tail = null
    for (; slot !== null; slot = slot.next) if (slot.state !== 'done') slot.abandon()
  }
}

function isParked(slot: { readonly state: string; readonly isOrderFixed: boolean }): boolean {
  return slot.state === 'waiting' && !slot.isOrderFixed
}

/**
 * Appends a part, or creates the array with that part if `parts` is null. There is usually only one
 * part, and in V8 a push onto an empty array allocates room for 17.
 */
function appendPart(parts: Part[] | null, part: Part): Part[] {
  if (parts === null) return [part]
  parts.push(part)
  return parts
}

function chainCallbacks(first: (() => void) | null, second: () => void): () => void {
  if (first === null) return second
  return () => {
    first()
    second()
  }
}
