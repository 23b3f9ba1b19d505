// The one rule of the bridge: waiting input moves, or the user is told why within ten seconds.
// Other parts only register what they wait for. This file warns once for each topic and cause, and
// reports the end. It counts checks instead of time, so a suspended process raises no alarm.
import type { Alarm, Clock } from '../../../base/clock.ts'
import type { Client } from '../../client/index.ts'
import { type Cause, causeOf, NO_RESPONSE, TopicProbe } from './stall-causes.ts'

/** The start of the warning and the closing message, for each activity that can stall. */
const ACTIVITIES = {
  connect: {
    stalled: ({ name }) => `Cannot write to Kafka, so ${name} wait`,
    resumed: () => 'Kafka is accepting messages again',
  },
  write: {
    stalled: ({ name, input }) =>
      `Cannot write to Kafka topic ${name}, so the messages from ${input} and later ones wait`,
    resumed: ({ name }) => `Kafka topic ${name} is accepting messages again`,
  },
  read: {
    stalled: ({ name, input }) => `Cannot read Kafka topic ${name}, so ${input} is not published`,
    resumed: ({ name }) => `Reading Kafka topic ${name} again`,
  },
  publish: {
    stalled: ({ name, input }) =>
      `Cannot publish Kafka topic ${name}, so ${input} and later records wait`,
    resumed: ({ name }) => `Publishing Kafka topic ${name} again`,
  },
  commit: {
    stalled: ({ name }) => `Cannot commit for group ${name}, so a restart would repeat messages`,
    resumed: ({ name }) => `Committing for group ${name} again`,
  },
} satisfies Record<string, Record<'stalled' | 'resumed', (about: WaitSubject) => string>>

export type Activity = keyof typeof ACTIVITIES

interface WaitSubject {
  /** The Kafka topic, or what else the activity concerns. */
  readonly name: string
  /** The MQTT topic or the Kafka record that waits. */
  readonly input: string
}

export interface Wait extends WaitSubject {
  readonly activity: Activity
  /** The number of checks before the wait began. */
  readonly since: number
  /** Set by an owner that knows the cause. */
  cause: Cause | undefined
}

/** The overdue waits of one activity and name. */
interface Stall {
  readonly first: Wait
  causeKey: string
  causeSince: number
  hasMoved: boolean
}

const CHECK_MS = 1000
const OVERDUE_CHECKS = 3
/** A cause must last for this many further checks, because the next retry may succeed. */
const CONFIRMING_CHECKS = 2
/** A wait of this age is reported even if its cause keeps changing. */
const MAX_SILENT_CHECKS = 7
/** Routes with placeholders can have any number of topics. Further stalls get one warning. */
const MAX_STALLS = 50
const MAX_ERRORS = 100

export class Stalls {
  readonly #clock: Clock
  readonly #probe: TopicProbe
  readonly #log: (level: 'info' | 'warn', message: string) => void
  /** Oldest first. The limits on buffered messages also limit this set. */
  readonly #waits = new Set<Wait>()
  readonly #stalls = new Map<string, Stall>()
  /** The keys of the causes that were reported, by subject. */
  readonly #reported = new Map<string, Set<string>>()
  readonly #errors: { activity: Activity; error: Error; at: number }[] = []
  #checks = 0
  #alarm: Alarm | undefined
  #isClosed = false

  constructor(client: Client, log: (level: 'info' | 'warn', message: string) => void) {
    this.#clock = client.clock
    this.#probe = new TopicProbe(client)
    this.#log = log
  }

  begin(activity: Activity, name: string, input = '', cause?: Cause): Wait {
    const wait = { activity, name, input, since: this.#checks, cause }
    this.#waits.add(wait)
    this.#scheduleCheck()
    return wait
  }

  /** A stall outlasts the waits that end without success, such as those of dead letters. */
  end(wait: Wait | undefined, hasSucceeded = true): void {
    if (wait === undefined || !this.#waits.delete(wait) || this.#stalls.size === 0) return
    const stall = this.#stalls.get(subjectOf(wait))
    if (stall !== undefined) stall.hasMoved = hasSucceeded
  }

  /** Notes an error that will be retried. It is reported only if a wait becomes overdue. */
  retrying(activity: Activity, error: Error): void {
    if (this.#errors.push({ activity, error, at: this.#checks }) > MAX_ERRORS) this.#errors.shift()
  }

  /** Reports a wait without any further delay. */
  report(wait: Wait, { key, text }: Cause): void {
    this.#stallOf(wait)
    this.warn(subjectOf(wait), key, `${ACTIVITIES[wait.activity].stalled(wait)}: ${text}`)
  }

  /** Warns, unless the subject has already had this cause since it was last resolved. */
  warn(subject: string, causeKey: string, message: string): void {
    const causes = this.#reported.get(subject) ?? new Set()
    if (causes.has(causeKey) || this.#isClosed) return
    if (causes.size === MAX_ERRORS) causes.clear()
    this.#reported.set(subject, causes.add(causeKey))
    this.#log('warn', message)
  }

  /** Logs the message only if the subject has had a warning. */
  resolve(subject: string, message?: string): void {
    if (this.#reported.delete(subject) && message !== undefined) this.#log('info', message)
  }

  close(): void {
    this.#isClosed = true
    this.#alarm?.cancel()
  }

  #scheduleCheck(): void {
    if (this.#alarm !== undefined || this.#isClosed) return
    this.#alarm = this.#clock.at(this.#clock.monotonic() + CHECK_MS, () => {
      this.#alarm = undefined
      this.#checks++
      this.#check()
      if (this.#waits.size > 0) this.#scheduleCheck()
    })
  }

  #check(): void {
    const overdue = this.#overdueWaits()
    for (const [subject, { first, hasMoved }] of this.#stalls) {
      if (overdue.has(subject)) continue
      if (!hasMoved && this.#reported.has(subject) && this.#stalls.size <= MAX_STALLS) continue
      this.#stalls.delete(subject)
      this.resolve(subject, hasMoved ? ACTIVITIES[first.activity].resumed(first) : undefined)
    }
    if (overdue.size === 0) return this.resolve('limit')
    const waits = [...overdue.values()]
    for (const wait of waits) this.#examine(wait)
    void this.#probe.refresh([...new Set(waits.flatMap((wait) => topicOf(wait) ?? []))])
  }

  /** Returns the oldest overdue wait of each subject. */
  #overdueWaits(): Map<string, Wait> {
    const overdue = new Map<string, Wait>()
    for (const wait of this.#waits) {
      const age = this.#checks - wait.since
      if (age < OVERDUE_CHECKS) break
      const subject = subjectOf(wait)
      if (overdue.has(subject)) continue
      if (overdue.size < MAX_STALLS) overdue.set(subject, wait)
      else if (age >= MAX_SILENT_CHECKS) {
        this.warn('limit', '', `More topics than these ${MAX_STALLS} wait, such as ${wait.name}`)
        break
      }
    }
    return overdue
  }

  #stallOf(first: Wait): Stall {
    const subject = subjectOf(first)
    const stall = this.#stalls.get(subject) ?? {
      first,
      causeKey: '',
      causeSince: 0,
      hasMoved: false,
    }
    this.#stalls.set(subject, stall)
    return stall
  }

  #examine(wait: Wait): void {
    const stall = this.#stallOf(wait)
    const cause = this.#causeOf(wait)
    const age = this.#checks - wait.since
    if (cause.key !== stall.causeKey) stall.causeSince = this.#checks
    stall.causeKey = cause.key
    const isConfirmed = this.#checks - stall.causeSince >= CONFIRMING_CHECKS
    const isDue = age >= MAX_SILENT_CHECKS && !this.#reported.has(subjectOf(wait))
    if (isConfirmed || isDue) this.report(wait, cause)
  }

  #causeOf(wait: Wait): Cause {
    const probed = wait.activity === 'publish' ? undefined : this.#probe.causeFor(topicOf(wait))
    const recent = this.#errors.filter(
      (one) => one.activity === wait.activity && one.at >= wait.since,
    )
    // The client's errors have their partition only in the message.
    const own = recent.findLast(({ error }) => error.message.includes(` ${wait.name}-`))
    const error = (own ?? recent.at(-1))?.error
    return probed ?? wait.cause ?? (error === undefined ? NO_RESPONSE : causeOf(error))
  }
}

function subjectOf({ activity, name }: Wait): string {
  return `${activity} ${name}`
}

function topicOf({ activity, name }: Wait): string | null {
  return activity === 'write' || activity === 'read' ? name : null
}
