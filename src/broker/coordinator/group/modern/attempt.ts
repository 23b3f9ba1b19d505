// Runs part of a decision so that it can be rolled back. If it returns an error, or writes more
// than fits into one batch, its records and effects are discarded.
import { errors } from '../../../../../protocol/errors.ts'
import { type Turn, fits } from '../shard-state.ts'
import { isRefusal, type Refusal, refuse } from './refusal.ts'

export function attempt<Result extends object>(
  turn: Turn,
  act: () => Result | Refusal,
): Result | Refusal {
  const { records, effects, bytes } = turn
  const before = { records: records.length, effects: effects.length }
  let result = act()
  if (!isRefusal(result) && !fits(turn, [])) {
    const message =
      'The group has too many members or partitions: its records exceed max.message.bytes of ' +
      '__consumer_offsets.'
    result = refuse(errors.UNKNOWN_SERVER_ERROR, message)
  }
  if (isRefusal(result)) {
    records.length = before.records
    effects.length = before.effects
    turn.bytes = bytes
  }
  return result
}
