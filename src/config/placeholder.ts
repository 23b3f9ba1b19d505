// Recognizes placeholders in secrets. Samsa runs no configuration providers and expands no
// variables, so the text of a placeholder, which is often public, would become the password.
//
// The check covers samsa.token, the broker's JAAS passwords and delegation token key, seeds, the
// users of test brokers, and SCRAM users that Samsa's tools or console create. A keystore treats a
// placeholder as a wrong password.

/** `${provider:key}` anywhere, as Apache Kafka resolves it, or `${NAME}` as the whole value. */
const PLACEHOLDER = /\$\{[\w.-]+:[^{}]*\}|^\$\{[\w.-]+\}$/

/** Returns an error message about `what` if `secret` has a placeholder. It omits the secret. */
export function placeholderProblem(secret: string, what = 'The password'): string | undefined {
  if (!PLACEHOLDER.test(secret.trim())) return undefined
  return (
    `${what} has an unresolved placeholder (\${...}). Samsa does not run configuration ` +
    'providers or expand variables, so replace it with the actual value.'
  )
}
