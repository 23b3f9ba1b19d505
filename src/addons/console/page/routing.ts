// Client-side routing. The URL holds the state of the view, so that links can be shared and the
// back button works.
import { useLayoutEffect, useState } from 'preact/hooks'
import { kindOf } from '../../record-search/search-kind.ts'
import { switchPlace, watchPlaces } from './places.ts'

export interface Route {
  /** The decoded path segments. For example, /topics/orders is ['topics', 'orders']. */
  readonly words: readonly string[]
  readonly query: URLSearchParams
}

/** Query parameters to set. A null value removes the parameter. */
export type Changes = Readonly<Record<string, string | null>>

const NAVIGATED = 'samsa:moved'

/**
 * The current cluster's name in a multi-cluster console. Switching clusters reloads the page, so no
 * state carries over.
 */
export const CLUSTER = /^\/clusters\/([^/]+)/.exec(location.pathname)?.[1]
/** The prefix of every path for the current cluster. */
export const ROOT = CLUSTER === undefined ? '' : `/clusters/${CLUSTER}`

export function currentRoute(): Route {
  const words = location.pathname
    .slice(ROOT.length)
    .split('/')
    .filter((word) => word !== '')
  return { words: words.map(decodeSegment), query: new URLSearchParams(location.search) }
}

/** Decodes a path segment, or returns it unchanged if it has an invalid escape sequence. */
function decodeSegment(word: string): string {
  try {
    return decodeURIComponent(word)
  } catch {
    return word
  }
}

let isFromHistory = false

/** Returns whether the Back or Forward button has led to the current URL. */
export function isRevisit(): boolean {
  return isFromHistory
}

/** Returns the current route, and rerenders the component when it changes. Use it only once. */
export function useRoute(): Route {
  const [current, setCurrent] = useState(currentRoute)
  useLayoutEffect(() => {
    watchPlaces()
    let last = new URL(location.href)
    const look = ({ type }: Event): void => {
      isFromHistory = type === 'popstate'
      // Closing a record with Back does not undo a pause.
      const hadRecord = last.pathname === location.pathname && last.searchParams.has('record')
      if (isFromHistory && hadRecord)
        history.replaceState(history.state, '', withQuery({ live: last.searchParams.get('live') }))
      last = new URL(location.href)
      if (isFromHistory) switchPlace()
      setCurrent(currentRoute())
    }
    addEventListener('popstate', look)
    addEventListener(NAVIGATED, look)
    return () => {
      removeEventListener('popstate', look)
      removeEventListener(NAVIGATED, look)
    }
  }, [])
  return current
}

/** Navigates to a URL. Set `replace` for minor changes that should not add a history entry. */
export function navigate(to: string, { replace = false }: { replace?: boolean } = {}): void {
  if (to === location.pathname + location.search) return
  if (replace) history.replaceState(history.state, '', to)
  else {
    history.pushState(null, '', to)
    switchPlace()
  }
  dispatchEvent(new Event(NAVIGATED))
}

export function pathTo(...words: readonly string[]): string {
  return `${ROOT}/${words.map(encodeURIComponent).join('/')}`
}

/**
 * The group ID goes into the query, because it can be any string, including '..', which is special
 * in a path.
 */
export function pathToGroup(group: string): string {
  return `${pathTo('groups')}?group=${encodeURIComponent(group)}`
}

/**
 * Returns the path of a subject's page, which shows the latest version by default. The subject goes
 * into the query, because it can be any string.
 */
export function pathToSubject(subject: string, version?: number): string {
  const path = `${pathTo('schemas')}?subject=${encodeURIComponent(subject)}`
  return version === undefined ? path : `${path}&version=${version}`
}

/** Returns the path of a topic's records from an offset on. With `isOpen`, that record is open. */
export function pathToOffset(
  topic: string,
  partition: number,
  offset: number,
  isOpen = true,
): string {
  const path = `${pathTo('topics', topic)}?partition=${partition}&from=offset:${offset}`
  return isOpen ? `${path}&record=${partition}:${offset}` : path
}

/** Returns the path of a search in all topics. */
export function pathToSearch(text: string, kind: string = kindOf(text)): string {
  return withQuery(
    { q: text, as: kind === kindOf(text) ? null : kind, record: null },
    pathTo('search'),
  )
}

/** Returns the path of the map with this node selected. */
export function pathToNode(node: string): string {
  return withQuery({ node }, pathTo('flow'))
}

/** Returns the URL of `path` (default: the current page) with the given query changes. */
export function withQuery(changes: Changes, path = location.pathname): string {
  const query = new URLSearchParams(path === location.pathname ? location.search : '')
  for (const [name, value] of Object.entries(changes)) {
    if (value === null || value === '') query.delete(name)
    else query.set(name, value)
  }
  const text = query.toString()
  return text === '' ? path : `${path}?${text}`
}

export function updateQuery(changes: Changes, options?: { replace?: boolean }): void {
  navigate(withQuery(changes), options)
}

/** A click handler for the whole page that follows internal links without reloading. */
export function followLinks(event: MouseEvent): void {
  const link = (event.target as Element | null)?.closest('a')
  const isPlain = event.button === 0 && !event.metaKey && !event.ctrlKey && !event.shiftKey
  if (!link || !isPlain || link.target !== '' || link.hasAttribute('download')) return
  if (link.origin !== location.origin || event.defaultPrevented) return
  event.preventDefault()
  navigate(link.pathname + link.search)
}
