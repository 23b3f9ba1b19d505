// The address says what the page shows, so that it can be shared and the back button works. Views
// keep nothing that belongs in it.
import { useEffect, useState } from 'preact/hooks'

export interface Address {
  /** Decoded words of the path: /topics/orders is ['topics', 'orders']. */
  readonly words: readonly string[]
  readonly query: URLSearchParams
}

/** Values to set in the query; null takes them out. */
export type Changes = Readonly<Record<string, string | null>>

const MOVED = 'samsa:moved'

/** Of a console with several clusters. Another cluster is another page: nothing is carried over. */
export const CLUSTER = /^\/clusters\/([^/]+)/.exec(location.pathname)?.[1]
/** Stands before every path of this cluster. */
export const ROOT = CLUSTER === undefined ? '' : `/clusters/${CLUSTER}`

export function address(): Address {
  const words = location.pathname
    .slice(ROOT.length)
    .split('/')
    .filter((word) => word !== '')
  return { words: words.map(decoded), query: new URLSearchParams(location.search) }
}

/** A half typed escape is text. */
function decoded(word: string): string {
  try {
    return decodeURIComponent(word)
  } catch {
    return word
  }
}

/** The address, and a new rendering whenever it changes. */
export function useAddress(): Address {
  const [current, setCurrent] = useState(address)
  useEffect(() => {
    const look = (): void => setCurrent(address())
    addEventListener('popstate', look)
    addEventListener(MOVED, look)
    return () => {
      removeEventListener('popstate', look)
      removeEventListener(MOVED, look)
    }
  }, [])
  return current
}

/** `replace`: the step is too small for the back button. */
export function go(to: string, { replace = false }: { replace?: boolean } = {}): void {
  if (to === location.pathname + location.search) return
  if (replace) history.replaceState(null, '', to)
  else history.pushState(null, '', to)
  dispatchEvent(new Event(MOVED))
}

export function pathTo(...words: readonly string[]): string {
  return `${ROOT}/${words.map(encodeURIComponent).join('/')}`
}

/** A name may be anything, also '..', which has a meaning in a path. */
export function pathToGroup(group: string): string {
  return `${pathTo('groups')}?group=${encodeURIComponent(group)}`
}

/** This page with another query. */
export function withQuery(changes: Changes, path = location.pathname): string {
  const query = new URLSearchParams(path === location.pathname ? location.search : '')
  for (const [name, value] of Object.entries(changes)) {
    if (value === null || value === '') query.delete(name)
    else query.set(name, value)
  }
  const text = query.toString()
  return text === '' ? path : `${path}?${text}`
}

export function change(changes: Changes, options?: { replace?: boolean }): void {
  go(withQuery(changes), options)
}

/** For clicks anywhere in the page: links stay links, and are followed without a new page. */
export function followLinks(event: MouseEvent): void {
  const link = (event.target as Element | null)?.closest('a')
  const isPlain = event.button === 0 && !event.metaKey && !event.ctrlKey && !event.shiftKey
  if (!link || !isPlain || link.target !== '' || link.hasAttribute('download')) return
  if (link.origin !== location.origin || event.defaultPrevented) return
  event.preventDefault()
  go(link.pathname + link.search)
}
