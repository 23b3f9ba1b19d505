// Names of subjects. `:.eu:orders` is the subject `orders` of the context `.eu`, and `:.eu:` that
// context itself; the default context `.` is not written.
import { refusal } from './refusals.ts'

export const DEFAULT_CONTEXT = '.'
/** Has no subjects; its config and mode hold for all contexts. */
export const GLOBAL_CONTEXT = '.__GLOBAL'
/** In a prefix: any context. */
export const ANY_CONTEXT = ':*:'
const MOST_LENGTH = 2048

export interface SubjectName {
  readonly context: string
  /** '' for the context itself. */
  readonly name: string
}

export function split(subject: string): SubjectName {
  if (!subject.startsWith(':.')) return { context: DEFAULT_CONTEXT, name: subject }
  const end = subject.indexOf(':', 2)
  if (end === -1) return { context: subject.slice(1), name: '' }
  return { context: subject.slice(1, end), name: subject.slice(end + 1) }
}

export function joined(context: string, name: string): string {
  return context === DEFAULT_CONTEXT ? name : `:${context}:${name}`
}

export function contextOf(subject: string): string {
  return split(subject).context
}

/** The subject as it is stored. One that names no context is in `context`. */
export function qualified(subject: string, context = DEFAULT_CONTEXT): string {
  if (subject.startsWith(ANY_CONTEXT)) return subject
  const own = split(subject)
  return joined(subject.startsWith(':.') ? own.context : context, own.name)
}

/** Of `eu`, `.eu` or `:.eu:`, as a path may have it. */
export function contextNamed(text: string): string {
  const name = text.replace(/^:/, '').replace(/:$/, '')
  return name.startsWith('.') ? name : `.${name}`
}

export function hasPrefix(subject: string, prefix: string): boolean {
  const { context, name } = split(subject)
  if (prefix.startsWith(ANY_CONTEXT)) return name.startsWith(prefix.slice(ANY_CONTEXT.length))
  const wanted = split(prefix)
  return context === wanted.context && name.startsWith(wanted.name)
}

/** Whether `scope`, a subject or a context, covers the subject. */
export function isInScope(subject: string, scope: string): boolean {
  const { context, name } = split(scope)
  if (name !== '') return subject === scope
  return context === GLOBAL_CONTEXT || context === contextOf(subject)
}

/** Settings may also be those of a context. Throws RestError. */
export function checkSubject(subject: string, use: 'schemas' | 'settings'): void {
  const { context, name } = split(subject)
  const refuse = (why: string): never => {
    throw refusal('invalidSubject', `The subject ${JSON.stringify(subject.slice(0, 100))} ${why}.`)
  }
  if (subject.length > MOST_LENGTH) refuse(`is longer than ${MOST_LENGTH} characters`)
  if (/\p{Cc}/u.test(subject)) refuse('has a control character')
  const isReserved = name === '__GLOBAL' || name === '__EMPTY' || subject.startsWith(ANY_CONTEXT)
  if (isReserved || (use === 'schemas' && context === GLOBAL_CONTEXT)) refuse('is reserved')
  if (use === 'schemas' && name === '') refuse('names only a context')
}
