// Follows keys from topic to topic. A key that has reached the awaited topic shows the way that the
// others should have taken, without client IDs and without the wait's condition.
//
// After a changed or missing key, and for a key with several records, each consumer's last record
// is followed instead, which misses a record that was lost before healthy ones. If a service has
// several outputs, or a topic has several readers with default client IDs, the wrong branch may be
// followed. A record that is dropped on purpose, or a bystander, can then be the only named place.
import type { Write } from '../clients/journal.ts'
import { keyText, recordsAt } from './content.ts'
import type { Survey } from './survey.ts'
import { names, type Stop } from './wording.ts'
import { obstacleOf, rejectedWrite } from './write-stops.ts'

/** Past these numbers of batches and records, no keys are read. */
const MAX_WRITES = 5000
const MAX_RECORDS = 20_000
const MAX_TRAILS = 10

/** A write of one record. The key is in Latin-1, which keeps binary keys apart. */
interface Sighting extends Write {
  readonly key?: string | undefined
}

/** The records of the keys that have stopped in the same way. */
export interface Trail {
  readonly records: readonly Write[]
  /** Returns a sentence such as 'Key 7 is in orders, but not in payments.', or ''. */
  lostAt(stop: Stop): string
  /** Whether another key from the same topic has arrived. */
  readonly hasWay: boolean
}

/** Returns nothing if keys cannot tell the missing records from the others. */
export function trailsOf(survey: Survey, goal: string, wanted: string | undefined): Trail[] {
  const all = sightingsOf(survey)
  const paths = Map.groupBy(all, ({ key }) => key)
  paths.delete(undefined)
  if (paths.size < 2) return []
  const topicsOf = (path: readonly Sighting[]): string[] => [
    ...new Set(path.flatMap((one) => (obstacleOf(survey, one) ? [] : one.topic))),
  ]
  const kinds = [...Map.groupBy([...paths.values()], (path) => topicsOf(path).join()).values()]
  const ways = kinds.map(([path]) => topicsOf(path!)).filter((way) => way.indexOf(goal) > 0)
  const wayOf = (topic: string) => ways.find((way) => way.includes(topic))
  const sources = new Set([...survey.writes.keys()].filter((topic) => survey.isSource(topic)))
  const rejected = new Set([...survey.writes.keys()].filter((one) => rejectedWrite(survey, one)))
  const route = survey.routeTo(goal)
  const isRead = (topic: string): boolean => survey.subscribersOf(topic).length > 0
  const leadsOn = (topic: string): boolean =>
    survey.subscribersOf(topic).some((one) => route?.has(one) ?? true)
  // The readers of the awaited topic write their outputs only after its first record.
  const order = [...survey.writes.keys()]
  const after = isRead(goal) && order.includes(goal) ? order.slice(order.indexOf(goal) + 1) : []
  const lost = kinds.filter(([path]) => {
    const { topic } = path![0]!
    // A key that is read outside every way is probably that of a table in a join.
    const isAside = ways.length > 0 && isRead(topic) && wayOf(topic) === undefined
    const isStart = sources.has(topic) || wayOf(topic)?.[0] === topic
    return isStart && !isAside && !topicsOf(path!).includes(goal)
  })
  const named = paths.get(latin1(wanted))
  if (wanted !== undefined && named === undefined) return []
  return (named ? [[named]] : lost.slice(-MAX_TRAILS).reverse()).map((same): Trail => {
    const first = same[0]![0]!
    const topics = topicsOf(same[0]!)
    const way = topics.includes(goal) ? undefined : wayOf(first.topic)
    const steps = [...(way?.slice(0, way.indexOf(goal)).filter(leadsOn) ?? []), goal]
    // The records in the other topics of the way have been passed on.
    const last = steps.findLast((one) => topics.includes(one))
    const passed = topics.filter((one) => one !== last && way?.includes(one))
    const keys = names(same.map(([one]) => keyText(survey, one!.topic, one!.key!)))
    const subject = same.length > 1 ? `Keys ${keys} are` : `Key ${keys} is`
    const next = steps[steps.indexOf(last ?? '') + 1]
    const hasSetUp = [...survey.source.initialEnds].some(
      ([place, end]) => end > 0 && place.startsWith(`${next}-`),
    )
    // A rejected record, and one whose key a service has changed, may belong to any key.
    const unknown = all.filter((write) => {
      const origin = (paths.get(write.key)?.[0] ?? write).topic
      if (write.at < first.at || topics.includes(write.topic) || after.includes(write.topic))
        return false
      if (way !== undefined && write.topic !== goal && !leadsOn(write.topic)) return false
      return write.error
        ? rejected.has(write.topic)
        : !(sources.has(origin) || origin === first.topic)
    })
    const records = [...same.flat().filter(({ topic }) => !passed.includes(topic)), ...unknown]
    return {
      records: records.sort((a, b) => a.at - b.at),
      lostAt({ record: { topic = '' } = {}, unread = [] }) {
        const found = [topic === next ? (last ?? topics.at(-1)!) : topic, ...unread].filter((one) =>
          topics.includes(one),
        )
        return next && found.length > 0
          ? `${subject} in ${names(found)}, but not in ${hasSetUp ? 'the new records of ' : ''}${next}.`
          : ''
      },
      hasWay: way !== undefined,
    }
  })
}

function sightingsOf(survey: Survey): Sighting[] {
  const writes = [...survey.writes.values()].flat().sort((a, b) => a.at - b.at)
  const count = writes.reduce((sum, one) => sum + one.count, 0)
  if (writes.length > MAX_WRITES || count > MAX_RECORDS) return []
  const all = writes.flatMap((write): Sighting | Sighting[] =>
    write.error === undefined
      ? recordsAt(survey, write, ({ key, offset }) => ({
          ...write,
          offset,
          count: 1,
          key: latin1(key),
        }))
      : write,
  )
  // A record that was deleted or cannot be read may have had any key.
  const isStored = (one: Write) => !one.error && !(one.hasNoAcks && obstacleOf(survey, one))
  const expected = writes.reduce((sum, one) => sum + (isStored(one) ? one.count : 0), 0)
  return all.filter(isStored).length < expected ? [] : all
}

function latin1(key: Uint8Array | string | null | undefined): string | undefined {
  return key === null || key === undefined ? undefined : Buffer.from(key).toString('latin1')
}
