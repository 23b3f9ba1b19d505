// Provides the concepts that the current step shows to all components.
import { type ComponentChildren, createContext } from 'preact'
import { useContext } from 'preact/hooks'
import { type Concept, type Concepts, EVERYTHING } from '../concepts.ts'

export const ShownConcepts = createContext(EVERYTHING)

export const useConcepts = (): Concepts => useContext(ShownConcepts)

/** Renders its children only if the concept is shown. */
export function Shown(props: { readonly with: Concept; readonly children: ComponentChildren }) {
  return useConcepts().has(props.with) ? props.children : null
}
