// Resolves subject names in schema contexts, for clients of a registry. `:.eu:orders` is the subject
// `orders` in the context `.eu`. Each context has its own schema IDs.

/** Returns the context prefix of a subject, such as `:.eu:`, or '' if it has none. */
export function contextPrefixOf(subject: string): string {
  return /^:\.[^:]*:/.exec(subject)?.[0] ?? ''
}

export function withoutContext(subject: string): string {
  return subject.slice(contextPrefixOf(subject).length)
}

/** Resolves a referenced subject. Without a prefix, it is in the context of the referrer. */
export function inContextOf(referrer: string, subject: string): string {
  return contextPrefixOf(subject) === '' ? contextPrefixOf(referrer) + subject : subject
}
