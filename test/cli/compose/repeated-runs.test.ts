// Tests what a run of `samsa compose` keeps of the previous override, after the project has changed.
import { expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { fullTest } from '../../support/full-test.ts'
import { sampleSize } from '../../support/sample.ts'
import { KAFKA, projectWith, type Services } from './harness.ts'

const broker = (id?: number, more = {}, zookeeper = 'zookeeper:2181') => ({
  image: 'confluentinc/cp-kafka:7.6.0',
  environment: {
    KAFKA_ZOOKEEPER_CONNECT: zookeeper,
    ...(id !== undefined && { KAFKA_BROKER_ID: `${id}` }),
  },
  ...more,
})
const numbered = (...ids: number[]) => Object.fromEntries(ids.map((id) => [`k${id}`, broker(id)]))
const unnumbered = (...names: string[]) => Object.fromEntries(names.map((one) => [one, broker()]))

/** Returns a function that replaces the project's services and runs the command. */
function changingProject() {
  const services: Services = {}
  const { apply } = projectWith(services)
  return async (next: Services, ...words: string[]) => {
    for (const name of Object.keys(services)) delete services[name]
    Object.assign(services, next)
    const result = await apply(...words)
    const nodes = Object.entries(result.services).map(([name, { environment, volumes }]) => ({
      name,
      id: environment['KAFKA_BROKER_ID'] ?? next[name].environment?.['KAFKA_BROKER_ID'],
      voters: environment['KAFKA_CONTROLLER_QUORUM_VOTERS']?.match(/\d+(?=@)/g).toSorted(),
      volume: volumes.find(({ target }) => target === environment['KAFKA_LOG_DIRS']).source,
    }))
    const general = result.report.warnings.filter(({ service }) => service === null)
    return { ...result, nodes, advice: general.map(({ message }) => message).join('\n') }
  }
}

test.each([[[]], [['-f', 'compose.yaml']]])(
  'an added broker joins without a vote, also with the options %j',
  async (words) => {
    const run = changingProject()
    await run(numbered(1, 2, 3))
    const { nodes, services, advice, text } = await run(numbered(1, 2, 3, 4), ...words)
    expect(nodes.map(({ voters }) => voters.join())).toEqual(Array(4).fill('1,2,3'))
    expect([services['k4'].environment['KAFKA_PROCESS_ROLES'], advice]).toEqual(['broker', ''])
    expect((await run(numbered(1, 2, 3, 4), ...words)).text).toBe(text)
    expect((await run(numbered(1, 2, 3), ...words)).advice).toBe('')
  },
)

test('a single broker keeps its default ID when it becomes one of three voters', async () => {
  const run = changingProject()
  await run(unnumbered('b'))
  const { nodes, advice } = await run(unnumbered('a', 'b', 'c'))
  expect(nodes.map(({ id }) => id)).toEqual(['1001', '1', '1002'])
  expect([nodes[0].voters.length, advice]).toEqual([3, ''])
})

test('generated IDs stay with their services', async () => {
  const run = changingProject()
  await run(unnumbered('b', 'c'))
  const { nodes, advice } = await run(unnumbered('a', 'b', 'c'))
  expect([nodes.map(({ id }) => id), advice]).toEqual([['1003', '1001', '1002'], ''])
})

test('names the volumes to remove if a voter is gone', async () => {
  const run = changingProject()
  await run(numbered(1, 2, 3))
  const { advice } = await run(numbered(1))
  expect(advice).toMatch(
    /^If the project shop has run with the previous override, k1 cannot start .* from 1, 2, 3 to 1\. .*'samsa export'/,
  )
  expect(advice).toContain("rm shop_samsa-k1-data shop_samsa-k2-data shop_samsa-k3-data'")
})

test('a broker keeps its volume if its data directory moves', async () => {
  const run = changingProject()
  await run({ kafka: KAFKA })
  const volumes = [{ type: 'bind', source: '/files', target: '/data/files' }]
  const { nodes, kafka, advice } = await run({ kafka: { ...KAFKA, volumes } })
  expect(kafka.environment['KAFKA_LOG_DIRS']).not.toBe('/data')
  expect([nodes[0].volume, advice]).toEqual(['samsa-kafka-data', ''])
})

test('says that a renamed broker leaves its volume behind', async () => {
  const run = changingProject()
  await run({ kafka: KAFKA })
  expect((await run({ events: KAFKA })).advice).toMatch(
    /^If the project shop has run .* volume shop_samsa-kafka-data, which no broker uses/,
  )
})

test('a second run changes nothing in a cluster that the user has configured', async () => {
  const run = changingProject()
  const node = (id, roles) => ({
    ...KAFKA,
    environment: {
      KAFKA_NODE_ID: `${id}`,
      KAFKA_PROCESS_ROLES: roles,
      KAFKA_CONTROLLER_QUORUM_VOTERS: '1@a:9093',
      KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
      KAFKA_LISTENERS: roles === 'broker' ? 'PLAINTEXT://:9092' : 'CONTROLLER://:9093',
    },
  })
  const services = { a: node(1, 'controller'), b: node(2, 'broker') }
  const first = await run(services)
  expect(await run(services)).toEqual(first)
})

fullTest(
  'after the advice, every volume fits its broker, and no volume is removed needlessly',
  async () => {
    let warnings = 0
    for (let seed = 1; seed <= sampleSize(60); seed++) {
      const random = seededRandom(seed)
      const below = (limit: number) => random.uint32() % limit
      const run = changingProject()
      const hasIds = below(2) === 0
      const disks = new Map<string, { id: string; voters: string[]; cluster: string }>()
      const project: Services = { k0: broker(hasIds ? 0 : undefined) }
      for (let step = 1; step <= 6; step++) {
        const names = Object.keys(project)
        const old = names[below(names.length)]
        const change = below(6)
        const id = (name: string) => (hasIds ? Number(name.slice(1)) : undefined)
        if (change === 0 && names.length > 1) delete project[old]
        else if (change === 1) project[old] = broker(id(old), {}, `zookeeper:2181/${below(2)}`)
        else if (change === 2) project[old] = { ...project[old], profiles: ['more'] }
        else project[`k${step}`] = broker(id(`k${step}`))
        // Compose prints the services in alphabetical order, and a new one can come first.
        const { nodes, advice, report } = await run(
          Object.fromEntries(Object.entries(project).toReversed()),
        )
        const clusterOf = (name) => report.clusters.find((all) => all.includes(name)) ?? [name]
        const misfits = () =>
          nodes.filter(({ name, id: own, voters, volume }) => {
            const disk = disks.get(volume)
            if (disk === undefined) return false
            const now = voters ?? [disk.id]
            const grows = disk.voters.join() === disk.id && now.includes(disk.id)
            const partners = nodes.filter((other) => clusterOf(name).includes(other.name))
            const isMixed = partners.some(
              (other) => (disks.get(other.volume) ?? disk).cluster !== disk.cluster,
            )
            return (
              (own ?? disk.id) !== disk.id ||
              (now.join() !== disk.voters.join() && !grows) ||
              isMixed
            )
          })
        const removed = /volume rm ([^']+)/.exec(advice)?.[1].split(' ') ?? []
        const place = `seed ${seed}, step ${step}: ${advice}`
        expect(removed.length > 0, place).toBe(misfits().length > 0)
        if (removed.length > 0) warnings++
        for (const volume of removed) disks.delete(volume.replace('shop_', ''))
        expect(misfits(), place).toEqual([])
        for (const { name, id: own, voters, volume } of nodes) {
          const partners = nodes.filter((other) => clusterOf(name).includes(other.name))
          const cluster = partners.map((other) => disks.get(other.volume)?.cluster).find(Boolean)
          const stored = own ?? disks.get(volume)?.id ?? '1'
          const disk = { id: stored, voters: voters ?? [stored] }
          disks.set(volume, { ...disk, cluster: cluster ?? `${name} ${step}` })
        }
      }
    }
    expect(warnings).toBeGreaterThan(sampleSize(20))
  },
)
