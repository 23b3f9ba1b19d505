// The observer of `samsa start`: the detectors of findings, together with the flow tracker.
import type { Api } from '../../../protocol/schema/message.ts'
import type { Clock } from '../../../base/clock.ts'
import type { FlowReport, RecordPlace, RecordWayReport } from '../../telemetry/flow.ts'
import type { Problem } from '../../telemetry/problem.ts'
import { FindingDetectors } from '../findings/detectors.ts'
import type { Node } from '../handlers/node.ts'
import type { AppendedBatch, Exchange } from '../handlers/observer.ts'
import { FlowTracker } from './tracker.ts'

export class FlowObserver extends FindingDetectors {
  readonly #tracker: FlowTracker
  /** The requests whose responses only the tracker has asked for. */
  readonly #onlyTracked = new WeakSet<Exchange>()

  /** `since` is the time at which the broker started. */
  constructor(clock: Clock, since = clock.now()) {
    super(clock)
    this.#tracker = new FlowTracker(clock, since)
  }

  override arrived(exchange: Exchange, api: Api, request: unknown): boolean {
    const isWanted = super.arrived(exchange, api, request)
    try {
      if (!this.#tracker.arrived(exchange, api, request)) return isWanted
      if (!isWanted) this.#onlyTracked.add(exchange)
      return true
    } catch (error) {
      exchange.node.unexpected(error)
      return isWanted
    }
  }

  override answered(exchange: Exchange, api: Api, request: unknown, reply: unknown): void {
    if (!this.#onlyTracked.delete(exchange)) super.answered(exchange, api, request, reply)
    try {
      this.#tracker.answered(exchange, api, request, reply)
    } catch (error) {
      exchange.node.unexpected(error)
    }
  }

  override appended(exchange: Exchange, batch: AppendedBatch): void {
    const monotonic = this.#tracker.clock.monotonic()
    super.appended(exchange, batch, monotonic)
    try {
      this.#tracker.appended(exchange, batch, monotonic)
    } catch (error) {
      exchange.node.unexpected(error)
    }
  }

  override clear(): void {
    super.clear()
    this.#tracker.clear()
  }

  async flow(node: Node): Promise<FlowReport> {
    const { flowReport, takeSurvey } = await import('./report/index.ts')
    return flowReport(await takeSurvey(node, this.#tracker, this.wasCreated))
  }

  async problems(node: Node): Promise<Problem[]> {
    const { diagnose, takeSurvey } = await import('./report/index.ts')
    return diagnose(await takeSurvey(node, this.#tracker, this.wasCreated))
  }

  async recordWay(node: Node, place: RecordPlace): Promise<RecordWayReport> {
    const { recordWay, takeSurvey } = await import('./report/index.ts')
    return recordWay(await takeSurvey(node, this.#tracker, this.wasCreated), place)
  }
}
