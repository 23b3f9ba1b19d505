// Infers from a field's name what kind of value is plausible. The schema always takes precedence.
//
// A `name` suits its record, such as a customer or a product. Inside an array or a map, a field
// named `key` gets a word instead of an ID. An integer ID increases with each record, but if a JSON
// Schema rejects that integer, the ID is random and can repeat.

/** The words that are recognized before "id" or "time" in a name without a separator. */
const ENTITIES = 'user|order|item|customer|product|session|event|account|device|region|page|store'
const EVENTS = 'event|start|end|create|update|register|order|view'
const TIMES = `at|(${EVENTS})?time|timestamp|datetime|ts|epoch|created|updated|modified`
const PERSON =
  /\b(user|person|people|customer|employee|member|author|owner|contact|sender|recipient)s?\b/

/** Each pattern must match the last words of the name. The first match wins. */
const ENDINGS = {
  flag: '^(is|has) .+',
  id: `id|uu?id|guid|identifier|key|(${ENTITIES})id`,
  email: 'e ?mail( address)?',
  ip: 'ip(v4)?( addr(ess)?)?',
  mac: 'mac address',
  url: 'url|uri|link|href|website|homepage|endpoint',
  host: 'host( ?name)?|domain|server',
  birthDate: 'birth ?(date|day)|date of birth|dob',
  timeZone: 'time ?zone|tz',
  duration: '(response|elapsed|processing|wait|cpu) time( \\w+)?|duration|elapsed|latency|timeout',
  span: '(delivery|travel|lead|preparation|idle) time (s|sec|second)',
  epochSeconds: '(at|time|timestamp|ts|epoch) (s|sec|second)',
  epochMicros: '(at|time|timestamp|ts|epoch) (us|micro)',
  epochNanos: '(at|time|timestamp|ts|epoch|unix) (ns|nano)',
  epochMillis: `(${TIMES}) (ms|milli)`,
  time: `(${TIMES})( utc)?|^time \\w+ed|^received|(first|last) seen`,
  date: 'date|^date \\w+ed',
  hash: 'hash|sha|digest|checksum|etag',
  mediaType: '((data)?content|media|mime) ?type',
  file: 'file ?(name|path)?',
  firstName: '(first|given|middle) ?name',
  lastName: '(last|family|sur) ?name',
  userName: '(user|nick) ?name|user|login',
  company: '(company|organi[sz]ation|vendor|supplier|merchant|brand)( name)?',
  product: '(product|item|article)( name)?',
  city: '(city|town|location|locality)( name)?',
  countryCode: '(country|region) code',
  country: 'country( name)?',
  fullName: 'full ?name|(customer|author|owner|contact|sender|recipient)( name)?',
  name: '^name|display ?name',
  street: 'street( name)?|address(es| line)?',
  postalCode: 'zip( ?code)?|post(al)? ?code',
  phone: '(phone|telephone|mobile)( number)?',
  currency: 'currency( code)?',
  language: '(language|lang|locale)( code)?',
  color: 'colou?r',
  status: 'status|state',
  version: 'version',
  code: 'code|sku|number|reference',
  sentence: 'description|comment|message|note|text|summary|title|body|reason',
  price: 'price|amount|total|cost|balance|fee',
  quantity: 'quantity|qty|count|attempt|retries',
  age: 'age',
  year: 'year',
  month: 'month',
  day: 'day',
  hour: 'hour',
  minute: 'minute|second',
  latitude: 'lat|latitude',
  longitude: 'lon|lng|longitude',
  percent: 'percent|percentage|score|humidity',
  ratio: 'ratio|probability|fraction|confidence',
  rating: 'rating|priority|level',
  temperature: 'temperature|temp',
  port: 'port',
} as const

export type Hint = keyof typeof ENDINGS | 'region' | 'word'

const PATTERNS = Object.entries(ENDINGS).map(([hint, ending]) => ({
  hint: hint as Hint,
  pattern: new RegExp(`\\b(${ending})s? ?\\d?$`),
}))

/** The hint 'name' depends on what is named, and `nameHintOf` resolves it. */
export function hintOf(name: string): Hint {
  const words = wordsIn(name)
  return PATTERNS.find(({ pattern }) => pattern.test(words))?.hint ?? 'word'
}

/** Returns the hint for the name of `owner`, which is a field or a type, such as `products`. */
export function nameHintOf(owner: string): Hint {
  const words = wordsIn(owner)
  const hint = hintOf(`${words.replace(/s$/, '')} name`)
  if (hint === 'name' || hint === 'userName') return 'fullName'
  return hint === 'word' && PERSON.test(words) ? 'fullName' : hint
}

function wordsIn(name: string): string {
  return name
    .replaceAll(/([a-z\d])([A-Z])/g, '$1 $2')
    .replaceAll(/[^a-z\d]+/gi, ' ')
    .trim()
    .toLowerCase()
}
