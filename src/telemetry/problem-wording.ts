// Words the problems that come from one recorded error or event. problem-list.ts selects them.
import { adviceFor } from './advice.ts'
import type { AutoCreation, LostMember, Problem, TimedOutTransaction } from './problem.ts'
import type { Timed } from './recent-events.ts'
import type { Rejection } from './report.ts'

export function clientError(rejection: Rejection): Problem {
  const { error, client, firstAt: timestamp } = rejection
  const { topic, group } = rejection.subject
  return {
    kind: 'client-error',
    severity: 'warning',
    message: rejectionText(rejection),
    // An error that lasts is not routine.
    fix: adviceFor({ ...rejection, isUsual: false }),
    clientId: client.id ?? '',
    ...(error !== null && { error }),
    ...(group !== undefined && { group }),
    ...(topic !== undefined && { topic }),
    timestamp,
  }
}

export function repeatedCommit(rejection: Rejection): Problem {
  const problem = clientError(rejection)
  const message = `${problem.message} The client had already committed this transaction.`
  return { ...problem, severity: 'notice', message }
}

function rejectionText({ error, api, message, client, subject }: Rejection): string {
  const name = clientName(client.id ?? '')
  if (error === null)
    return `The broker closed a connection of client ${name} from ${client.host}: ${message}.`
  const about = subjectText(subject)
  const request = `${api} request of client ${name}${about === undefined ? '' : ` for ${about}`}`
  const detail = message === null ? '' : ` ${message}`
  return `The broker rejected the ${request} with ${error}.${detail}`
}

function subjectText({
  topic,
  group,
  transactionalId,
  name,
}: Rejection['subject']): string | undefined {
  const parts: string[] = []
  if (topic !== undefined) parts.push(`topic ${topic}`)
  if (group !== undefined) parts.push(`group ${group}`)
  if (transactionalId !== undefined) parts.push(`transactional ID ${transactionalId}`)
  return parts.length > 0 ? parts.join(' and ') : name
}

export function autoCreated(event: Timed<AutoCreation>): Problem {
  const message = `Client ${clientName(event.clientId)} auto-created topic ${event.topic}.`
  return { kind: 'topic-auto-created', severity: 'notice', message, ...event }
}

const EXPIRED_WHILE = {
  expired: '',
  silent: ' while it was still connected',
  suspended: ' while the broker was suspended, as when the computer sleeps',
}

/** A crash and Ctrl-C look the same to the broker, so only a consumer that hangs is a warning. */
export function memberLost({ cause, unfinished, ...event }: Timed<LostMember>): Problem {
  const { group, clientId } = event
  const what =
    cause === 'disconnected'
      ? `disconnected without leaving group ${group}, as when a process crashes or is killed.`
      : `was removed from group ${group}, because its session expired${EXPIRED_WHILE[cause]}.`
  const positions = unfinished.map(({ topic, partition, committedOffset, endOffset }) =>
    committedOffset === null
      ? ` The group has no committed offset for ${topic}-${partition} (end offset ${endOffset}).`
      : ` The group resumes ${topic}-${partition} at offset ${committedOffset} ` +
        `(end offset ${endOffset}).`,
  )
  const [first] = unfinished
  return {
    kind: 'member-lost',
    severity: cause === 'silent' ? 'warning' : 'notice',
    message: `Client ${clientName(clientId)} ${what}${positions.join('')}`,
    ...(cause === 'silent' && {
      fix:
        'The consumer stopped sending heartbeats. Check whether it hangs or is paused in a ' +
        'debugger. If it is only slow, raise its session timeout. With group.protocol=consumer, ' +
        "that is the broker's group.consumer.session.timeout.ms, up to " +
        'group.consumer.max.session.timeout.ms.',
    }),
    ...event,
    ...(first !== undefined && { topic: first.topic, partition: first.partition }),
    ...(first?.committedOffset != null && { offset: first.committedOffset }),
  }
}

/** This is a notice, because a producer that was stopped with Ctrl-C leaves the same trace. */
export function transactionTimeout(event: Timed<TimedOutTransaction>): Problem {
  const { transactionalId, timeoutMs, topic, timestamp } = event
  return {
    kind: 'transaction-timeout',
    severity: 'notice',
    message:
      `The broker aborted a transaction of ${transactionalId}, because it was not committed ` +
      `within ${timeoutMs} ms. Consumers with read_committed skip its records.`,
    fix:
      'If the producer is still running, check that it commits each transaction, or raise ' +
      'transaction.timeout.ms.',
    clientId: '',
    ...(topic !== undefined && { topic }),
    timestamp,
  }
}

export function clientName(clientId: string): string {
  return clientId === '' ? '(no client ID)' : clientId
}
