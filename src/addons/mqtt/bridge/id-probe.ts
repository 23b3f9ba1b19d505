// Finds out whether another bridge is using the default client ID, before this one changes the
// subscriptions of their shared session. A running bridge takes its connection back at once.
import type { Alarm } from '../../../../base/clock.ts'
import { OWN_ID_ADVICE } from './group-guard.ts'
import { RemoteBroker, type RemoteBrokerOptions } from './remote-broker.ts'

/** Several times the delay after which a bridge reconnects. */
const UNDISTURBED_MS = 1000
/** One lost connection can have another cause. */
const LOST_CONNECTIONS = 2

export class IdProbe {
  /** Resolves with false if the ID is in use, or if the probe was closed. */
  readonly isFree: Promise<boolean>
  readonly #remote: RemoteBroker
  #settle!: (isFree: boolean) => void
  #alarm: Alarm | undefined

  constructor(options: RemoteBrokerOptions) {
    const { clock, clientId, failed } = options
    this.isFree = new Promise((resolve) => (this.#settle = resolve))
    let losses = 0
    const connected = (): void => {
      this.#alarm = clock.at(clock.monotonic() + UNDISTURBED_MS, () => this.close(true))
    }
    const lost = (mayBeTakeover: boolean): void => {
      this.#alarm?.cancel()
      if (!mayBeTakeover || ++losses < LOST_CONNECTIONS) return
      this.close()
      failed(
        `Another running bridge uses the client ID ${clientId} at this MQTT broker. ` +
          `${OWN_ID_ADVICE}, or stop the other one.`,
      )
    }
    this.#remote = new RemoteBroker({ ...options, probe: { connected, lost } })
  }

  close(isFree = false): void {
    this.#alarm?.cancel()
    void this.#remote.close(0)
    this.#settle(isFree)
  }
}
