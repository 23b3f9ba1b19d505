// Extracts a field from JSON text without changing its numbers. JSON.parse would round
// 9007199254740993001 and turn 21.0 into 21, which could give two devices the same key. All input
// must already have been validated with JSON.parse.

/** An object member or array element, with the position of its value in the text. */
interface Member {
  readonly name: string
  readonly from: number
  readonly to: number
}

/**
 * Returns the field at a path: a string without its quotes, or any other value as compact JSON. If
 * the field is missing, returns the `depth` of the first path element that was not found.
 */
export function fieldText(json: string, field: readonly string[]): string | { depth: number } {
  let from = skipSpace(json, 0)
  let to = endOf(json, from)
  for (const [depth, name] of field.entries()) {
    let found: Member | undefined
    // If a name is repeated, the last value wins, as in JSON.parse.
    for (const member of membersOf(json, from)) if (member.name === name) found = member
    if (found === undefined) return { depth }
    ;({ from, to } = found)
  }
  return json[from] === '"' ? textOf(json, from, to) : compact(json, from, to)
}

/** Yields the members of an object or the elements of an array. Yields nothing for other values. */
function* membersOf(json: string, container: number): IterableIterator<Member> {
  const isObject = json[container] === '{'
  if (!isObject && json[container] !== '[') return
  let at = skipSpace(json, container + 1)
  for (let index = 0; json[at] !== '}' && json[at] !== ']'; index++) {
    let name = String(index)
    if (isObject) {
      const end = endOf(json, at)
      name = textOf(json, at, end)
      at = skipSpace(json, skipSpace(json, end) + 1)
    }
    const to = endOf(json, at)
    yield { name, from: at, to }
    at = skipSpace(json, to)
    if (json[at] === ',') at = skipSpace(json, at + 1)
  }
}

function textOf(json: string, from: number, to: number): string {
  return JSON.parse(json.slice(from, to)) as string
}

/** Returns the end index of the value that starts at `from`. */
function endOf(json: string, from: number): number {
  let depth = 0
  let at = from
  do {
    const first = json[at]!
    if (first === '"') at = endOfString(json, at)
    else if (first === '{' || first === '[') {
      depth++
      at++
    } else if (first === '}' || first === ']') {
      depth--
      at++
    } else at = isMark(first) ? at + 1 : endOfWord(json, at)
  } while (depth > 0)
  return at
}

function endOfString(json: string, from: number): number {
  for (let at = from + 1; ; at++) {
    if (json[at] === '\\') at++
    else if (json[at] === '"') return at + 1
  }
}

/** Returns the end index of a number, true, false or null. */
function endOfWord(json: string, from: number): number {
  let at = from
  while (at < json.length && !isMark(json[at]!) && !'}]'.includes(json[at]!)) at++
  return at
}

function isMark(character: string): boolean {
  return ' \t\r\n,:'.includes(character)
}

function skipSpace(json: string, from: number): number {
  let at = from
  while (at < json.length && ' \t\r\n'.includes(json[at]!)) at++
  return at
}

/**
 * Removes whitespace from JSON text. Numbers stay as written. Strings are normalized with
 * JSON.stringify, so that equal strings produce equal text.
 */
function compact(json: string, from: number, to: number): string {
  let text = ''
  for (let at = from; at < to;) {
    const isString = json[at] === '"'
    const end = isString ? endOfString(json, at) : at + 1
    if (isString) text += JSON.stringify(textOf(json, at, end))
    else if (!' \t\r\n'.includes(json[at]!)) text += json[at]
    at = end
  }
  return text
}
