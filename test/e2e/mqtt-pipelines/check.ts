// Checks one pipeline against the test driver, before and after its disturbance. The port and the
// bridge must deliver the same expected messages, so they also agree with each other.
import { Pipeline, type PipelineOptions } from './pipeline.ts'
import { type Reading, runInDriver, type Scenario } from './scenario.ts'

export interface Outcome {
  kind: string
  /** The details of a failure. */
  problem?: string
}

/** A result may differ from that of a fresh run only with a message that names the disturbance. */
const CAUSES = {
  reset: /topics were deleted while the application was running/,
  'undone edit': /has missed records/,
  rewind: /offset of \S+ was reset/,
}

/** Only the messages of one MQTT topic have an order. */
function differenceOf(seen: string[], expected: string[]): string | undefined {
  const byTopic = (all: string[]) =>
    all.toSorted((a, b) => a.split(' ')[0].localeCompare(b.split(' ')[0]))
  const [one, other] = [byTopic(seen), byTopic(expected)]
  const at = [...one, undefined].findIndex((message, i) => message !== other[i])
  if (at < 0) return undefined
  return `got ${one[at]} instead of ${other[at]} (${one.length} and ${other.length} messages)`
}

const echoesOf = (readings: Reading[]) =>
  readings.map(({ key, topic, payload }) => `cars/${key}/${topic} ${payload}`)

export async function check(generated: Scenario, options: PipelineOptions): Promise<Outcome[]> {
  const { before, after, disturbance } = generated
  const edited = { ...generated, retains: true }
  const flaw = generated.routeEdit === 'typo' ? { outbound: 'alrets/{key}' } : { retains: false }
  const pipeline = new Pipeline(
    disturbance === 'edited route' ? { ...edited, ...flaw } : generated,
    options,
  )
  const drive = (readings: Reading[]) => runInDriver(options.samsa.streams, generated, readings)
  const messageOf = ([key, value]: string[]) =>
    `${pipeline.scenario.outbound.replace('{key}', key)} ${value}`
  const resultsOf = (readings: Reading[]) => (drive(readings) ?? []).map(messageOf)
  /** Compares Kafka's records first, so that a difference in them is not blamed on MQTT. */
  const compareRecords = async (readings: Reading[]) => {
    const records = (await pipeline.kafka.records('out')).filter(({ key }) => key !== 'marker')
    return differenceOf(
      records.map(({ key, value }) => messageOf([key, value])),
      resultsOf(readings),
    )
  }
  const compareMessages = async (readings: Reading[]) =>
    differenceOf(await pipeline.takeMessages(), [...echoesOf(readings), ...resultsOf(readings)])
  const outcomes: Outcome[] = []
  const compareFresh = async () => {
    await pipeline.publish(after)
    return (await compareRecords(after)) ?? (await compareMessages(after))
  }
  const disturbances = {
    async reset() {
      if (generated.keepsTopics) await pipeline.kafka.declareCurrentTopics()
      if (!generated.keepsRunning) await pipeline.application.close()
      await pipeline.kafka.reset()
      if (!generated.keepsRunning) await pipeline.startApplication()
      return compareFresh()
    },
    async wipe() {
      await pipeline.send('settings', 'on', { retain: true })
      await pipeline.stop()
      await pipeline.start()
      // Mosquitto still has the retained results, and a fresh bridge would import the setting.
      await pipeline.takeMessages()
      const difference = await compareFresh()
      const isImported =
        options.mosquitto === null || (await pipeline.kafka.records('settings')).length > 0
      return difference ?? (isImported ? undefined : 'the retained setting is missing from Kafka')
    },
    async 'edited route'() {
      await pipeline.editRoutes(edited)
      const retained = (await pipeline.takeMessages()).filter((one) => !one.startsWith('alrets'))
      return differenceOf(retained, Array.from(new Map(drive(before)), messageOf))
    },
    async 'undone edit'() {
      await pipeline.startApplication({ isEdited: true })
      // A refused edit has changed nothing, so the first topology continues with all readings.
      const count = pipeline.hasFailed ? 0 : 3
      await pipeline.publish(after.slice(0, count))
      await pipeline.takeMessages()
      pipeline.warnings.length = 0
      await pipeline.startApplication()
      await pipeline.publish(after.slice(count))
      const earlier = resultsOf([...before, ...after.slice(0, count)]).length
      const results = resultsOf([...before, ...after]).slice(earlier)
      return differenceOf(await pipeline.takeMessages(), [
        ...echoesOf(after.slice(count)),
        ...results,
      ])
    },
    async rewind() {
      await pipeline.rewind()
      await pipeline.startApplication()
      await pipeline.settle()
      // A fresh run would load the global table first, and merge the other topics by timestamp.
      const rank = ({ topic }: Reading) => Number(topic !== 'global')
      const replayed = before.toSorted((a, b) => rank(a) - rank(b))
      const messages = (await pipeline.takeMessages()).sort()
      const difference = differenceOf(messages, resultsOf(replayed).sort())
      const readsRows = ({ operator }) => operator === 'joinTable' || operator === 'filterRows'
      if (!generated.plan.steps.some(readsRows)) return difference
      // As in Kafka Streams, a repeated record is joined with the table's current row. It also
      // replaces that row, for which a filter sends a tombstone if only the old row has passed.
      const onState = resultsOf([...before, ...replayed]).slice(resultsOf(before).length)
      return difference && differenceOf(messages, onState.sort())
    },
  }
  let kind = 'driver and broker'
  const note = (problem: string | undefined) =>
    outcomes.push({ kind, problem: problem && [problem, ...pipeline.warnings].join('\n    ') })
  try {
    await pipeline.start()
    await pipeline.publish(before)
    const isRejected = drive(before) === null
    if (isRejected || pipeline.hasFailed || generated.mistake !== null) {
      kind = 'errors in driver and broker'
      note(
        isRejected === pipeline.hasFailed
          ? undefined
          : `only the ${isRejected ? 'driver' : 'application'} failed`,
      )
      return outcomes
    }
    note(await compareRecords(before))
    kind = 'messages'
    note(await compareMessages(before))
    if (generated.disturbsPort !== (options.mosquitto === null)) return outcomes
    kind = disturbance
    pipeline.warnings.length = 0
    const difference = await disturbances[disturbance]()
    const isExplained =
      difference !== undefined && pipeline.warnings.some((one) => CAUSES[disturbance]?.test(one))
    if (isExplained) kind += ', explained by a warning'
    note(isExplained ? undefined : difference)
  } catch (error) {
    note(String(error))
  } finally {
    await pipeline.stop()
  }
  return outcomes
}
