// Validates topic names and detects names that collide.

const MAX_TOPIC_NAME_LENGTH = 249

/** Returns Kafka's message for an invalid topic name, or undefined if the name is valid. */
export function invalidTopicName(name: string): string | undefined {
  if (name === '') return 'the empty string is not allowed'
  if (name === '.' || name === '..') return `'${name}' is not allowed`
  if (name.length > MAX_TOPIC_NAME_LENGTH) {
    return `the length of '${name}' is longer than the max allowed length ${MAX_TOPIC_NAME_LENGTH}`
  }
  if (/^[a-zA-Z0-9._-]+$/.test(name)) return undefined
  return (
    `'${name}' contains one or more characters ` +
    "other than ASCII alphanumerics, '.', '_' and '-'"
  )
}

/**
 * Returns a key that is equal for colliding names, or undefined if the name contains neither '.'
 * nor '_'. Kafka does not allow both 'a.b' and 'a_b', because they would share metric names.
 */
export function collisionKey(name: string): string | undefined {
  return /[._]/.test(name) ? name.replaceAll('.', '_') : undefined
}
