// The broker of `samsa start --control-port`, which tests control over HTTP.
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import type { RunningBroker } from '../../broker/lifecycle/running.ts'
import type { BrokerInternals } from '../../broker/broker.ts'
import type { FlowObserver } from '../../diagnostics/flow/observer.ts'
import type { Address } from '../../net/network.ts'
import { Clusters } from '../../testing/control-port/clusters.ts'
import {
  type ControlPort,
  type ControlTarget,
  openControlPort,
} from '../../testing/control-port/control-port.ts'
import { TestEnvironment } from '../../testing/brokers/environment.ts'
import type { StartedMqtt } from '../../testing/brokers/started.ts'
import { TestKafka } from '../../testing/kafka.ts'
import type { StartedRegistry } from '../../addons/registry/started-registry.ts'
import type { OwnBroker } from './own-broker.ts'
import type { Seeding } from './seed.ts'
import { FixtureSeed } from '../../testing/brokers/seed.ts'
import { version } from '../shared/version.ts'
import { HazardRunner } from '../../testing/hazards/run/hazard-runner.ts'

export interface ControlEndpoint extends ControlPort, OwnBroker {
  /**
   * Starts serving requests, including queued ones, once the broker is running. `port` is the
   * broker's client port.
   */
  serve(port: number, registry?: StartedRegistry, mqtt?: StartedMqtt): Promise<void>
}

/**
 * Opens the control port before the broker starts. If there is a `token`, callers must present it.
 * Rejects with StartFailure.
 */
export async function openControlEndpoint(
  address: Address,
  detectors: FlowObserver,
  token?: string,
  seeding?: Seeding,
): Promise<ControlEndpoint> {
  const instruments = new TestEnvironment(HazardRunner, seeding?.network(), undefined, detectors)
  let broker: RunningBroker
  let parts: BrokerInternals | undefined
  let clusters: Clusters | undefined
  let ready: (target: ControlTarget) => void
  const target = new Promise<ControlTarget>((resolve) => {
    ready = resolve
  })
  const opening = openControlPort(target, address, version(), token)
  const control = await opening.catch((error: unknown) => {
    const { code } = error as { readonly code?: string }
    const why = code === 'EADDRINUSE' ? 'the port is already in use' : String(code ?? error)
    throw new StartFailure(
      `Cannot open the control port ${address.port}: ${why}. Choose another port with ` +
        '--control-port.',
      EXIT_FAILURE,
      error,
    )
  })
  return {
    address: control.address,
    startBroker: async (options) => {
      // Use the test environment's finding detectors, so that the console and the control port
      // report the same findings and a reset clears them for both.
      const observer = options.observer && detectors
      broker = await instruments.startBroker({ ...options, observer }, undefined, (created) => {
        parts = created
      })
      return broker
    },
    network: instruments.network.inner,
    accept: (socket, port) => instruments.network.accept(socket, port),
    parts: () => parts,
    serve: async (port, registry, mqtt) => {
      const seed = seeding && new FixtureSeed(seeding.seed)
      const kafka = new TestKafka({}, () =>
        Promise.resolve({ broker, instruments, port, registry, mqtt, seed, isSeeded: true }),
      )
      await kafka.start()
      clusters = new Clusters(kafka, { project: true })
      ready({ clusters })
    },
    stop: async () => {
      await control.stop()
      await clusters?.stopOthers()
    },
  }
}
