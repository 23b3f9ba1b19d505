// Tests a broker that fails for good while a controller is down or unreachable.
import { expect, test } from 'vitest'
import { silentLogger } from '../../../base/logger.ts'
import { seededRandom } from '../../../base/random.ts'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { startBrokerOn } from '../../../src/broker/broker.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { memoryNetwork } from '../../../src/net/memory-network.ts'
import { MemoryFileSystem } from '../../../storage/fs/memory-fs.ts'
import { fullTest } from '../../support/full-test.ts'

function machine(hasClusterId = true) {
  const clock = new VirtualClock()
  const defer = (run) => clock.endOfTurn(run)
  const fs = new MemoryFileSystem({ defer, now: () => clock.now(), isShared: true })
  const network = memoryNetwork(clock)
  const warnings: string[] = []
  const log = { ...silentLogger, warn: (line: string) => void warnings.push(line) }
  const start = (id: number, set: string[], failed?) => {
    const common = [
      `node.id=${id}`,
      ...(hasClusterId ? ['samsa.cluster.id=Xb3u5nTGQMK2y4bZfW9gKA'] : []),
      'controller.listener.names=CONTROLLER',
      'controller.quorum.voters=1@127.0.0.1:9501',
    ]
    const config = loadConfig({ set: [...common, ...set] })
    const host = { clock, fs, network, random: seededRandom(id) }
    return startBrokerOn(host, { config, log, ...(failed && { failed }) })
  }
  /** Lets `ms` pass. Returns the promise's value or error, or 'pending'. */
  const after = async (ms: number, promise?: Promise<unknown>) => {
    let outcome: unknown = 'pending'
    const keep = (value) => (outcome = value)
    promise?.then(keep, keep)
    for (let passed = 0; passed < ms; passed += 10) {
      clock.advance(10)
      await Promise.resolve()
    }
    return outcome
  }
  return { warnings, fs, start, after }
}

const CONTROLLER = ['process.roles=controller', 'listeners=CONTROLLER://:9501', 'log.dirs=/c1']
const BROKER = ['process.roles=broker', 'listeners=PLAINTEXT://127.0.0.1:9002', 'log.dirs=/a,/b,/c']

async function withTwoLostDirectories(failed?) {
  const { fs, start, after } = machine()
  const controller = start(1, CONTROLLER)
  const broker = start(2, BROKER, failed)
  expect(await after(5000, broker)).toMatchObject({ nodeId: 2 })
  await after(5000, (await controller).stop())
  for (const path of ['/b', '/c']) fs.unlink(`${path}/meta.properties`)
  // log.dir.failure.timeout.ms is 30 s.
  await after(33_000)
  return { fs, after, broker: await broker }
}

test('reports two lost directories once, and stops without waiting for the controller', async () => {
  const failures: unknown[] = []
  const { after, broker } = await withTwoLostDirectories((error) => failures.push(error))
  expect(failures).toHaveLength(1)
  expect(await after(1000, broker.stop())).toBeUndefined()
})

fullTest('stops itself if nobody is notified', async () => {
  const { fs } = await withTwoLostDirectories()
  expect(await fs.isHeld('/a')).toBe(false)
})

test('fails a start that is waiting for the controller if its directory is lost', async () => {
  const { fs, start, after } = machine()
  const starting = start(2, BROKER)
  expect(await after(2000, starting)).toBe('pending')
  fs.unlink('/a/meta.properties')
  expect(String(await after(2000, starting))).toMatch(
    /failed while it was starting.*\/a was removed/,
  )
  expect(await fs.isHeld('/a')).toBe(false)
})

fullTest.each([true, false])(
  'names a voter with a wrong port (cluster ID set: %s)',
  async (hasId) => {
    const { start, after, warnings } = machine(hasId)
    const failures = [1, 2, 3].map((id) =>
      start(id, [
        'process.roles=broker,controller',
        `log.dirs=/node${id}`,
        'controller.quorum.voters=1@127.0.0.1:9999,2@127.0.0.1:9502,3@127.0.0.1:9503',
        `listeners=PLAINTEXT://127.0.0.1:940${id},CONTROLLER://127.0.0.1:950${id}`,
        `initial.broker.registration.timeout.ms=${id === 2 ? 15_000 : 70_000}`,
      ]).catch(String),
    )
    const named = /Cannot connect to 1@127.0.0.1:9999 \(ECONNREFUSED\)\. .*needs all voters/
    expect(await after(14_000, failures[1])).toBe('pending')
    expect(warnings.filter((line) => named.test(line))).toHaveLength(3)
    expect(await after(50_000, failures[1])).toMatch(named)
    await after(60_000, Promise.all(failures))
  },
)
