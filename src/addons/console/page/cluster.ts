// Provides the current cluster's details to all components. The value is undefined until the first
// response arrives.
import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import type { ClusterInfo } from '../contract.ts'

export const ClusterContext = createContext<ClusterInfo | undefined>(undefined)

/** The error in the banner above every page, while the cluster's details cannot be loaded. */
export const BannerContext = createContext<string | undefined>(undefined)

/**
 * Returns whether the console may change the cluster. Components hide their edit buttons if it may
 * not.
 */
export function useCanChange(): boolean {
  return useContext(ClusterContext)?.isReadOnly === false
}
