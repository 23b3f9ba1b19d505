import { setImmediate } from 'node:timers/promises'
import { beforeAll, expect, test, vi } from 'vitest'
import { sleep } from '../../../base/retry.ts'
import { loadFormats } from '../../../src/addons/rest-proxy/schemas.ts'
import { TOOLS } from '../../../src/cli/kafka-tools/tools.ts'
import { clientPort } from '../../../src/simulation/cluster.ts'
import { played } from '../../net/rest/played.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { DISTURBANCES, isAcceptable, MATRIX_SETTINGS, runDisturbance } from './matrix.ts'
import { sampleAt } from '../../support/sample-at.ts'

const AUTHORIZER = 'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer'

beforeAll(
  () => Promise.all([loadFormats(), ...Object.values(TOOLS).map((load) => load())]),
  120_000,
)

test.each(sampleAt([4], Object.keys(DISTURBANCES)))(
  'every user of the client handles: %s',
  async (name) => {
    vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined)
    const set = [...MATRIX_SETTINGS, AUTHORIZER]
    const harness = await ClusterHarness.start({ nodes: 2, voters: 1, set })
    const { clock } = harness
    const cluster = {
      clock,
      network: harness.wires.shared,
      port: clientPort(1),
      kill: async (id: number) => (harness.killNow(id), sleep(clock, 10)),
      async start(id: number) {
        harness.boot(id)
        while (harness.node(id)!.broker === undefined) await sleep(clock, 100)
      },
    }
    // Commands import modules lazily, which takes real time. Virtual time must not run away.
    let checkAt = 0
    const yieldToLoop = () => {
      if (clock.monotonic() < checkAt) return setImmediate()
      checkAt = clock.monotonic() + 250
      return vi.dynamicImportSettled()
    }
    const outcomes = await played(clock, runDisturbance(cluster, name), yieldToLoop)
    expect(Object.entries(outcomes).filter(([, outcome]) => !isAcceptable(outcome))).toEqual([])
  },
  300_000,
)
