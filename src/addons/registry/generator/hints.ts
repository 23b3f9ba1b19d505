// Infers from a field's name what kind of value is plausible. The schema always takes precedence.

/** Each pattern must match the last words of the name. The first match wins. */
const ENDINGS = {
  id: 'id|uuid|guid|identifier|key|(user|order|item|customer|product|session|event)id',
  email: 'e ?mail( address)?',
  ip: 'ip(v4)?( addr(ess)?)?',
  url: 'url|uri|link|href|website|homepage|endpoint',
  host: 'host( ?name)?|domain|server',
  birthDate: 'birth ?(date|day)|date of birth|dob',
  timeZone: 'time ?zone|tz',
  duration: '(response|elapsed|processing|wait|cpu) time( \\w+)?|duration|latency|timeout',
  epochSeconds: '(at|time|timestamp|ts|epoch) (s|sec|second)',
  epochMicros: '(at|time|timestamp|ts|epoch) (us|micro)',
  epochNanos: '(at|time|timestamp|ts|epoch|unix) (ns|nano)',
  time: '(at|time|timestamp|datetime|ts|epoch|created|updated|modified)( ms| milli| utc)?',
  date: 'date',
  firstName: '(first|given|middle) ?name',
  lastName: '(last|family|sur) ?name',
  userName: '(user|nick) ?name|user|login',
  company: '(company|organi[sz]ation|vendor|supplier|merchant|brand)( name)?',
  product: '(product|item|article)( name)?',
  city: '(city|town|location|locality)( name)?',
  countryCode: '(country|region) code',
  country: 'country( name)?',
  fullName: '^name|(full|display) ?name|(customer|author|owner|contact|sender|recipient)( name)?',
  street: 'street( name)?|address( line)?',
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
  quantity: 'quantity|qty|count',
  age: 'age',
  year: 'year',
  month: 'month',
  day: 'day',
  hour: 'hour',
  minute: 'minute|second',
  latitude: 'lat|latitude',
  longitude: 'lon|lng|longitude',
  percent: 'percent|percentage|score|humidity',
  rating: 'rating|priority|level',
  temperature: 'temperature|temp',
  port: 'port',
} as const

export type Hint = keyof typeof ENDINGS | 'word'

const PATTERNS = Object.entries(ENDINGS).map(([hint, ending]) => ({
  hint: hint as Hint,
  pattern: new RegExp(`\\b(${ending})s? ?\\d?$`),
}))

export function hintOf(name: string): Hint {
  const words = name
    .replaceAll(/([a-z\d])([A-Z])/g, '$1 $2')
    .replaceAll(/[^a-z\d]+/gi, ' ')
    .trim()
    .toLowerCase()
  return PATTERNS.find(({ pattern }) => pattern.test(words))?.hint ?? 'word'
}
