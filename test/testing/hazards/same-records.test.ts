// Checks with random applications that no hazard loses or invents records for a correct client.
// Each group must receive the records that it receives without a hazard, apart from repeats and
// from the tombstones that the test has asked for.
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { Producer } from '../../../src/client/index.ts'
import { HAZARD_KINDS } from '../../../src/testing/hazards/hazard.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { until } from '../../../src/testing/waits/waits.ts'
import { sampleAt } from '../../support/sample-at.ts'
import { seedsOf } from '../../support/seeds.ts'
import { closeAll, connect, eventually, onClose, recordOf, startConsumer } from './clients.ts'

const TOPICS = { 'shop-orders': 2, 'shop-prices': 1 }
const PARTITIONS = Object.entries(TOPICS).flatMap(([topic, count]) =>
  Array.from({ length: count }, (_, partition) => ({ topic, partition })),
)

let kafka

beforeAll(async () => {
  kafka = await startKafka({ topics: TOPICS })
})
beforeEach(() => kafka.reset())
afterEach(closeAll)
afterAll(() => kafka.stop())

function scenarioOf(seed: number) {
  const random = seededRandom(seed)
  const pick = <Value>(...values: Value[]): Value => values[randomBelow(random, values.length)]
  const groups = Array.from({ length: pick(2, 3) }, (_, i) => {
    const reset = pick('earliest' as const, 'latest' as const)
    const memberId = Buffer.from(`member-of-group${i}`).toString('base64url')
    return {
      groupId: `group-${i}`,
      clientId: pick('app', 'app', 'app', 'other'),
      topics: pick(['shop-orders'], ['shop-prices'], Object.keys(TOPICS)),
      protocol: pick({ name: 'classic' }, { name: 'classic' }, { name: 'consumer', memberId }),
      reset,
      commits: pick(true, true, false),
      // A paused group has its partitions, but starts to fetch only after the first new records.
      isPaused: reset === 'earliest' && pick(false, false, true),
      startsAlone: pick(true, false),
    }
  })
  const records = (name: string, ...counts: number[]) =>
    Array.from({ length: pick(...counts) }, (_, i) => ({
      ...pick(...PARTITIONS),
      value: `${name}-${i}`,
    }))
  return {
    groups,
    isHazardFirst: pick(true, true, false),
    old: records('old', 0, 3, 6, 6),
    first: records('first', 1, 4),
    last: PARTITIONS.map((one, i) => ({ ...one, value: `last-${i}` })),
  }
}

/** Runs the scenario, and compares the distinct values of each group with those expected. */
async function check(kind, seed: number): Promise<void> {
  const { groups, isHazardFirst, old, first, last } = scenarioOf(seed)
  const producer = new Producer({ client: await connect(kafka, 'writer') })
  onClose(async () => producer.close())
  const send = ({ topic, partition, value }) =>
    new Promise((sent) => producer.send(topic, { ...recordOf(value, 'key'), partition }, sent))
  const addHazard = () => kind !== 'none' && kafka.hazards.add(kind, { topic: 'shop-*' })

  for (const record of old) await send(record)
  if (isHazardFirst) addHazard()
  let resume
  const resumed = new Promise((resolve) => (resume = resolve))
  const apps = []
  for (const { reset, commits, isPaused, startsAlone, ...options } of groups) {
    let isAssigned = false
    const onAssigned = async () => ((isAssigned = true), isPaused && resumed)
    const app = await startConsumer(kafka, {
      ...options,
      ...(!commits && { commit: false }),
      reset: () => reset,
      onAssigned,
    } as never)
    onClose(async () => resume())
    const partitions = PARTITIONS.filter(({ topic }) => options.topics.includes(topic))
    const ready = eventually(() => isAssigned).then(async () => {
      if (reset === 'latest') await Promise.all(partitions.map((one) => app.consumer.position(one)))
    })
    if (startsAlone) await ready
    const expected = [...(reset === 'earliest' ? old : []), ...first, ...last]
      .filter(({ topic }) => options.topics.includes(topic))
      .map(({ value }) => value)
    apps.push({ ...app, ready, expected })
  }
  await Promise.all(apps.map(({ ready }) => ready))
  if (!isHazardFirst) addHazard()
  await Promise.all(first.map(send))
  resume()
  for (const record of last) await send(record)

  const hasAll = ({ values, expected }) => expected.every((value) => values.includes(value))
  await until(
    async () => {
      // Skip the second for which a partition is delayed.
      if (kind === 'skew') await kafka.clock.advance('250ms', { sessions: true })
      return apps.every(hasAll) || undefined
    },
    { timeoutMs: 20_000 },
  )
  const distinct = ({ values }) =>
    [...new Set<string>(values)]
      .filter((value) => kind !== 'tombstones' || value !== null)
      .toSorted()
  expect(apps.map(distinct), JSON.stringify(groups)).toEqual(
    apps.map(({ expected }) => expected.toSorted()),
  )
}

describe.each(sampleAt([1, 2, 3], ['none', ...HAZARD_KINDS]))('with the hazard %s', (kind) => {
  test.each(seedsOf(1, kind === 'redeliver' ? 6 : 2))(
    'every group receives exactly its records (seed %i)',
    (seed) => check(kind, seed),
  )
})
