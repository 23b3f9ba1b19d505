// Samples a table whose cases differ much in cost or in the code that they reach.
import { IS_FULL } from './sample.ts'

/** Returns all cases in a full run, and otherwise only the cases at `indexes`. */
export function sampleAt<Case>(indexes: readonly number[], cases: readonly Case[]): Case[] {
  return cases.filter((_, i) => IS_FULL || indexes.includes(i))
}
