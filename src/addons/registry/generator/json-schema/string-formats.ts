// Generates and checks the values of JSON Schema's `format` keyword. Validators differ on rare
// forms, such as leap seconds, so the checks accept only the forms that are widely agreed on.
import { isUuidText } from '../../formats/avro/logical.ts'
import { parseDay } from '../../formats/calendar.ts'
import type { Draw } from '../draw.ts'
import type { Hint } from '../hints.ts'
import { bytesFor, dateFor, instantFor, textFor } from '../scalars.ts'

interface StringFormat {
  readonly generate: (hint: Hint, draw: Draw) => string
  readonly accepts: (text: string) => boolean
}

const CLOCK = String.raw`([01]\d|2[0-3]):[0-5]\d`
const TIME = String.raw`${CLOCK}:[0-5]\d(\.\d{1,12})?`
const ZONE = `(Z|[+-]${CLOCK})`
const LABEL = String.raw`[a-z\d]([a-z\d-]{0,61}[a-z\d])?`
const OCTET = String.raw`(\d|[1-9]\d|1\d\d|2[0-4]\d|25[0-5])`
const ATOM = "[\\w!#$%&'*+/=?^`{|}~-]+"
const uriCharacter = (more: string) => String.raw`([\w.~!$&'()*+,;=${more}-]|%[\da-f]{2})`
const SCHEME = String.raw`[a-z][a-z\d+.-]*:`
const PATH = `${uriCharacter(':@/')}*`
const AUTHORITY = `//(${uriCharacter(':')}*@)?${uriCharacter('')}*(:\\d*)?(?=[/?#]|$)`
const SUFFIX = `(\\?${uriCharacter(':@/?')}*)?(#${uriCharacter(':@/?')}*)?`
const AFTER_SCHEME = `(${AUTHORITY}|(?!//))${PATH}${SUFFIX}`
const POINTER = '(/([^~]|~[01])*)?'
const VARIABLE = String.raw`\w+(\*|:[1-9]\d{0,3})?`

function regexTest(source: string, flags = 'i'): (text: string) => boolean {
  let pattern: RegExp | undefined
  return (text) => (pattern ??= new RegExp(`^(${source})$`, flags)).test(text)
}

function dateTest(rest: string): (text: string) => boolean {
  const matches = regexTest(String.raw`\d{4}-\d\d-\d\d${rest}`)
  return (text) => matches(text) && parseDay(text.slice(0, 10)) !== undefined
}

const hintGenerator =
  (hint: Hint, prefix = '') =>
  (_: Hint, draw: Draw) =>
    prefix + textFor(hint, draw)
const timeOfDay = (hint: Hint, draw: Draw) => instantFor(hint, draw).replace(/.*T/, '')
const format = (generate: StringFormat['generate'], accepts: StringFormat['accepts']) => ({
  generate,
  accepts,
})

export const STRING_FORMATS: ReadonlyMap<string, StringFormat> = new Map(
  Object.entries({
    date: format(dateFor, dateTest('')),
    'date-time': format(instantFor, dateTest(`T${TIME}${ZONE}`)),
    'iso-date-time': format(instantFor, dateTest(`T${TIME}${ZONE}?`)),
    time: format(timeOfDay, regexTest(TIME + ZONE)),
    'iso-time': format(timeOfDay, regexTest(`${TIME}${ZONE}?`)),
    duration: format(
      (_, draw) => `PT${draw.integer(1, 59)}M`,
      regexTest(String.raw`P\d+W|P(\d+Y)?(\d+M)?(\d+D)?(T(\d+H)?(\d+M)?(\d+S)?)?(?<![PT])`, ''),
    ),
    email: format(hintGenerator('email'), regexTest(`${ATOM}(\\.${ATOM})*@${LABEL}(\\.${LABEL})+`)),
    'idn-email': format(hintGenerator('email'), regexTest(String.raw`[^\s@]+@[^\s@]+`)),
    hostname: format(hintGenerator('host'), regexTest(`(?!.{254})${LABEL}(\\.${LABEL})*`)),
    'idn-hostname': format(hintGenerator('host'), regexTest(String.raw`[^\s/:@]+`)),
    ipv4: format(hintGenerator('ip'), regexTest(`${OCTET}(\\.${OCTET}){3}`)),
    ipv6: format(
      (_, draw) => `2001:db8::${draw.integer(1, 0xffff).toString(16)}`,
      (text) => /^[\da-f:.]+$/i.test(text) && URL.canParse(`http://[${text}]`),
    ),
    uri: format(hintGenerator('url'), regexTest(`${SCHEME}(?=[^?#])${AFTER_SCHEME}`)),
    'uri-reference': format(
      hintGenerator('url'),
      regexTest(`(${SCHEME}|(?![^/?#]*:))${AFTER_SCHEME}`),
    ),
    iri: format(hintGenerator('url'), regexTest(`${SCHEME}\\S+`)),
    'iri-reference': format(hintGenerator('url'), regexTest('\\S*')),
    url: format(
      hintGenerator('url'),
      regexTest(String.raw`(https?|ftp)://([a-z\d]+[.-])*[a-z\d]+\.[a-z]{2,}(:\d{2,5})?(/\S*)?`),
    ),
    'uri-template': format(
      (_, draw) => `${textFor('url', draw)}/{id}`,
      regexTest(`((?!')${uriCharacter(':@/?#')}|\\{[+#./;?&]?${VARIABLE}(,${VARIABLE})*\\})*`),
    ),
    uuid: format(hintGenerator('id'), isUuidText),
    'json-pointer': format(hintGenerator('word', '/'), regexTest(POINTER)),
    'relative-json-pointer': format(
      hintGenerator('word', '0/'),
      regexTest(`(0|[1-9]\\d*)(#|${POINTER})`),
    ),
    'json-pointer-uri-fragment': format(
      hintGenerator('word', '#/'),
      regexTest(`#(?=${POINTER}$)${PATH}`),
    ),
    regex: format(hintGenerator('word', '^'), isRegex),
    byte: format(
      (_, draw) => bytesFor(draw),
      (text) => Buffer.from(text, 'base64').toString('base64') === text,
    ),
  }),
)

function isRegex(text: string): boolean {
  try {
    // This only checks the syntax. The pattern is never run.
    RegExp(text)
    return !text.includes('\\Z')
  } catch {
    return false
  }
}
