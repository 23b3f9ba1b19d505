// A sortable column header. The sort order is stored in the URL.
import type { ComponentChildren } from 'preact'
import { withQuery } from '../routing.ts'

export interface Order<Sort extends string> {
  readonly sort: Sort | 'name'
  readonly isUp: boolean
}

/**
 * Reads the sort order from the URL. By default, names are ascending and numbers are descending.
 */
export function orderIn<Sort extends string>(
  query: URLSearchParams,
  sorts: readonly Sort[],
): Order<Sort> {
  const sort = sorts.find((name) => name === query.get('sort')) ?? 'name'
  return { sort, isUp: (query.get('order') ?? (sort === 'name' ? 'up' : 'down')) === 'up' }
}

interface SortHeadProps {
  readonly name: string
  readonly order: Order<string>
  readonly children: ComponentChildren
}

export function SortHead({ name, order: { sort, isUp }, children }: SortHeadProps) {
  const isSorted = sort === name
  const next = isSorted ? !isUp : name === 'name'
  return (
    <span
      role="columnheader"
      class={name === 'name' ? '' : 'number'}
      aria-sort={isSorted ? (isUp ? 'ascending' : 'descending') : 'none'}
    >
      <a href={withQuery({ sort: name, order: next ? 'up' : 'down' })}>
        {children}
        {isSorted ? (isUp ? ' ↑' : ' ↓') : ''}
      </a>
    </span>
  )
}
