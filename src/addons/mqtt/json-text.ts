// One field of a JSON text, as it was written: JSON.parse would round 9007199254740993001 and turn
// 21.0 into 21, so two devices could get one key. Every text here has been through JSON.parse.

/** A value and where it stands. */
interface Member {
  readonly name: string
  readonly from: number
  readonly to: number
}

/** A string without its quotes, anything else as JSON without spaces; `depth` of a name that is not
 * there. */
export function fieldText(json: string, field: readonly string[]): string | { depth: number } {
  let from = skipSpace(json, 0)
  let to = endOf(json, from)
  for (const [depth, name] of field.entries()) {
    let found: Member | undefined
    // As for JSON.parse, the last of several counts.
    for (const member of membersOf(json, from)) if (member.name === name) found = member
    if (found === undefined) return { depth }
    ;({ from, to } = found)
  }
  return json[from] === '"' ? textOf(json, from, to) : compact(json, from, to)
}

/** Fields of an object, elements of an array, nothing of other values. */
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

/** The end of the value that begins at `from`. */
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

/** Of a number, true, false or null. */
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

/** Numbers as they came; strings as JSON.stringify writes them, so that equal ones stay equal. */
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
