// Serves the console's queries about the live timeline. The recorder is loaded when a user first
// starts it.
import type { Clock } from '../../../base/clock.ts'
import type { Logger } from '../../../base/logger.ts'
import type { InterceptorSlot } from '../../broker/handlers/dispatch/interceptor.ts'
import type { Query, Reports } from '../../telemetry/report.ts'
import type { LiveTimeline } from '../../testing/trace/live-timeline.ts'

interface Reporter {
  report?(query: Query): Promise<Reports[keyof Reports] | undefined>
}

/** Starts a broker whose `report` also handles the timeline's actions. */
export async function startWithTimeline<Options extends { log: Logger }, Broker extends Reporter>(
  clock: Clock,
  start: (options: Options) => Promise<Broker>,
  options: Options,
): Promise<Broker> {
  let slot: InterceptorSlot
  let timeline: Promise<LiveTimeline> | undefined
  const onInterceptorSlot = (given: InterceptorSlot): void => void (slot = given)
  const broker = await start({ ...options, onInterceptorSlot })
  const report = async (query: Query) => {
    // The broker itself reports whether its requests may be watched.
    const own = await broker.report?.(query)
    if (query.about !== 'timeline' || own === undefined || 'unavailable' in own) return own
    if (query.action === 'start') {
      timeline ??= import('../../testing/trace/live-timeline.ts').then(
        (loaded) => new loaded.LiveTimeline(slot, clock, options.log),
      )
    }
    if (timeline === undefined) return own
    const clients = (await broker.report?.({ about: 'clients' })) as Reports['clients']
    return (await timeline).handle(query, clients.findings)
  }
  return { ...broker, report }
}
