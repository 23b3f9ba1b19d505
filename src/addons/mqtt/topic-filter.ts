// MQTT topic names and filters (MQTT 3.1.1, section 4.7): what is legal, and what matches.

/** Of a topic, a filter and every other text of MQTT. */
export const MAX_TEXT_BYTES = 65_535

export function textOf({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, length).toString('utf8')
}

/** Why a filter is not legal; undefined when it is. */
export function invalidFilter(filter: string): string | undefined {
  const levels = filter.split('/')
  if (filter === '') return 'a filter has at least one character'
  if (Buffer.byteLength(filter) > MAX_TEXT_BYTES)
    return `a filter has at most ${MAX_TEXT_BYTES} bytes`
  if (filter.includes('\0')) return 'a filter holds no null character'
  for (const [index, level] of levels.entries()) {
    if (level.includes('#') && (level !== '#' || index < levels.length - 1)) {
      return "'#' stands alone in the last level"
    }
    if (level.includes('+') && level !== '+') return "'+' stands alone in its level"
  }
  return undefined
}

const SHARE = /^\$share\/[^/+#]+\//

/** Whether a filter is that of a shared subscription, $share/NAME/FILTER. */
export function isShared(filter: string): boolean {
  return filter.startsWith('$share/')
}

/** The filter that topics are matched with. */
export function withoutShare(filter: string): string {
  return filter.replace(SHARE, '')
}

/** As invalidFilter, for filters that may be shared. */
export function invalidSubscription(filter: string): string | undefined {
  if (isShared(filter) && !SHARE.test(filter)) return 'a shared subscription is $share/NAME/FILTER'
  return invalidFilter(withoutShare(filter))
}

/** Receivers may close the connection for such text, and it would be sent again for ever. */
export function hasControlCharacter(text: string): boolean {
  return /[\p{Cc}\p{Noncharacter_Code_Point}]/u.test(text)
}

/** Why a name cannot be published to; undefined when it can. */
export function invalidTopicName(topic: string): string | undefined {
  if (topic === '') return 'a topic has at least one character'
  if (/[+#\0]/.test(topic)) return "a topic holds no '+', '#' or null character"
  return undefined
}

/** How many wildcards a filter has. */
export function wildcardsOf(filter: string): number {
  return filter.split('/').filter((level) => level === '+' || level === '#').length
}

/** What the wildcards of `filter` stand for in `topic`, or undefined when it does not match. */
export function matchTopic(
  filter: readonly string[],
  topic: readonly string[],
): string[] | undefined {
  // Wildcards in front do not match $SYS and its like [MQTT-4.7.2-1].
  if (topic[0]!.startsWith('$') && (filter[0] === '#' || filter[0] === '+')) return undefined
  const found: string[] = []
  for (let index = 0; index < filter.length; index++) {
    const level = filter[index]!
    if (level === '#') {
      found.push(topic.slice(index).join('/'))
      return found
    }
    if (index >= topic.length) return undefined
    if (level === '+') found.push(topic[index]!)
    else if (level !== topic[index]) return undefined
  }
  return filter.length === topic.length ? found : undefined
}

/** Whether a topic or filter is about the broker's own numbers. */
export function isOfSystem(name: string): boolean {
  return name.startsWith('$SYS/')
}

/** Wildcards in front do not match $SYS and its like [MQTT-4.7.2-1]. */
function passesOver(wide: string, other: string): boolean {
  return other.startsWith('$') && /^[+#]/.test(wide)
}

/** Whether some topic matches both filters. */
export function overlap(one: string, other: string): boolean {
  if (passesOver(one, other) || passesOver(other, one)) return false
  const [left, right] = [one.split('/'), other.split('/')]
  for (let index = 0; ; index++) {
    const [a, b] = [left[index], right[index]]
    if (a === '#' || b === '#') return true
    if (a === undefined || b === undefined) return a === b
    if (a !== '+' && b !== '+' && a !== b) return false
  }
}

/** Whether every topic that matches `inner` matches `outer` too. */
export function covers(outer: string, inner: string): boolean {
  if (passesOver(outer, inner)) return false
  const [wide, narrow] = [outer.split('/'), inner.split('/')]
  for (let index = 0; ; index++) {
    const [a, b] = [wide[index], narrow[index]]
    if (a === '#') return true
    if (a === undefined || b === undefined) return a === b
    if (b === '#' || (a !== '+' && a !== b)) return false
  }
}
