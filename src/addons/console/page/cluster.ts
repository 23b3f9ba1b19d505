// The cluster that is looked at, for every view: undefined until it has answered.
import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import type { ClusterFacts } from '../contract.ts'

export const ClusterContext = createContext<ClusterFacts | undefined>(undefined)

/** Buttons that change something are not shown where they would be refused. */
export function useCanChange(): boolean {
  return useContext(ClusterContext)?.isReadOnly === false
}
