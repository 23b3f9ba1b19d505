import { expect, test } from 'vitest'
import { topicOfRecord } from '../../../src/addons/mqtt/outward-routes.ts'
import { routeWarnings } from '../../../src/addons/mqtt/route-warnings.ts'
import {
  fillTemplate,
  findRoutes,
  outboundRoutes,
  parseAnyRoute,
  parseRoute,
  parseRouteFile,
} from '../../../src/addons/mqtt/routes.ts'
import { covers, matchTopic, overlap } from '../../../src/addons/mqtt/protocol/topic-filter.ts'

function match(filter: string, topic: string) {
  return matchTopic(filter.split('/'), topic.split('/'))
}

test.each([
  ['a/+/c', 'a/b/c', ['b']],
  ['a/+/c', 'a/b/d', undefined],
  ['a/+', 'a/b/c', undefined],
  ['a/+', 'a/', ['']],
  ['a/#', 'a/b/c', ['b/c']],
  ['a/#', 'a', ['']],
  ['+/+/#', 'a/b/c/d', ['a', 'b', 'c/d']],
  ['#', '/a', ['/a']],
  ['#', '$SYS/uptime', undefined],
  ['+/uptime', '$SYS/uptime', undefined],
  ['$SYS/#', '$SYS/uptime', ['uptime']],
  ['a/b', 'a/b', []],
])('filter %s on topic %s gives %j', (filter, topic, found) => {
  expect(match(filter, topic)).toEqual(found)
})

test.each([
  ['a/+', '+/b', true, false],
  ['a/#', 'a/+/c', true, true],
  ['a/+', 'a/#', true, false],
  ['#', 'x', true, true],
  ['a/#', 'a', true, true],
  ['a', 'a/#', true, false],
  ['a/b', 'a/c', false, false],
  ['+', 'a/b', false, false],
  ['a/+', 'a/b', true, true],
  ['#', '$SYS/#', false, false],
  ['$SYS/#', '+/a', false, false],
])('%s and %s: overlap %s, the first covers the second %s', (one, other, both, wider) => {
  expect(overlap(one, other)).toBe(both)
  expect(covers(one, other)).toBe(wider)
})

test("parses a route's filter, topic, key and value, with the MQTT topic as the default key", () => {
  const routes = [
    parseRoute('vehicles/+/obd => obd key={1}', '--route'),
    parseRoute('my house/+/# => house.{1} key={topic}-{2} value=$.a.b', '--route'),
    parseRoute('#=>rest', '--route'),
  ]
  const fill = (topic: string) => {
    const { route, found } = findRoutes(routes, topic)[0]!
    return [fillTemplate(route.topic, topic, found), fillTemplate(route.key, topic, found)]
  }
  expect(fill('vehicles/v7/obd')).toEqual(['obd', 'v7'])
  expect(fill('my house/attic/lamp/1')).toEqual(['house.attic', 'my house/attic/lamp/1-lamp/1'])
  expect(fill('other')).toEqual(['rest', 'other'])
  expect(routes.map(({ field }) => field)).toEqual([null, ['a', 'b'], null])
})

test.each([
  ['a/+ obd', 8, "'=> TOPIC' is missing"],
  ['=> obd', 1, 'an MQTT filter is missing before =>'],
  ['a/b# => obd', 1, "the wildcard '#' must be the entire last level of the filter"],
  ['a/#/b => obd', 1, "the wildcard '#' must be the entire last level of the filter"],
  ['a/x+ => obd', 1, "the wildcard '+' must be an entire level of the filter"],
  ['a =>', 5, 'a Kafka topic is missing after =>'],
  ['a => key=x', 6, 'a Kafka topic is missing after =>'],
  ['a => o/x', 6, "'o/x' is not a valid Kafka topic name: use only letters"],
  [
    'a => __consumer_offsets',
    6,
    "'__consumer_offsets' starts with '__', which is reserved for internal topics",
  ],
  ['a/+ => obd key={2}', 16, '{2} does not refer to a wildcard: the filter has 1 wildcard.'],
  ['a/+ => {1} key={vin}', 16, "invalid placeholder '{vin}'"],
  ['a/+ => {1} key={1', 16, "invalid placeholder '{1'"],
  ['a => b key=x key=y', 14, "unknown or repeated option 'key=y'"],
  ['a => b value=speed', 14, "invalid field path 'speed'"],
  ['a => b key=$.x.', 12, "invalid field path '$.x.'"],
  ['a => b value=$..x', 14, "invalid field path '$..x'"],
  ['a => b kye=x', 8, "unknown or repeated option 'kye=x'"],
  ['a => b key=$.id empty=null', 17, 'empty=null cannot be combined with key=$.FIELD'],
  ['a => b continue continue', 17, "unknown or repeated option 'continue'"],
  [' <= b', 2, 'an MQTT topic is missing before <='],
  ['a <=', 5, 'a Kafka topic is missing after <='],
  ['a/+/c <= b', 3, 'the MQTT topic before <= cannot contain wildcards'],
  ['a/{1} <= b', 3, "invalid placeholder '{1}': expected {key} or {header.NAME}"],
  ['a/{key <= b', 3, "invalid placeholder '{key'"],
  [
    'a <= __mqtt_sessions',
    6,
    "'__mqtt_sessions' starts with '__', which is reserved for internal topics",
  ],
  ['a <= b key=x', 8, "unknown or repeated option 'key=x': the only option is 'retain'"],
])('rejects %s at character %i', (text, at, why) => {
  expect(() => parseAnyRoute(text, '--route')).toThrow(`--route '${text}', character ${at}: ${why}`)
})

test('a route file allows comments and CRLF, and errors name the line', () => {
  const text = '# cars\r\nvehicles/+ => cars\r\n\r\n#old/+ => old\r\n# => rest\r\n'
  const filters = parseRouteFile(text, 'routes.txt').map(({ filter }) => filter)
  expect(filters).toEqual(['vehicles/+', '#'])
  expect(() => parseRouteFile('a => b\n\nc d', 'routes.txt')).toThrow(
    "routes.txt, line 3 'c d', character 4",
  )
})

test.each([
  ['d/{key}/cmd', 'v7', 'd/+/cmd', 'd/v7/cmd'],
  ['d/car-{key}/{header.kind}', 'v7', 'd/+/#', 'd/car-v7/door/left'],
  ['{key}', 'a/b', '#', 'a/b'],
  [
    'd/{key}/cmd',
    'a/b',
    'd/+/cmd',
    { reason: "the key contains '/', which is allowed only in the last level of the MQTT topic" },
  ],
  [
    '{key}',
    '$SYS/x',
    '#',
    { reason: "the key starts with '$', which is reserved at the start of an MQTT topic" },
  ],
  ['d/{key}', '', 'd/#', { reason: 'the record has no key' }],
  ['d/{header.x}', 'a', 'd/#', { reason: 'the record has no header x' }],
  ['d/{key}', '#', 'd/#', { reason: "a topic name must not contain '+', '#' or a null character" }],
  ['d/{key}', 'a\n', 'd/#', { reason: 'the MQTT topic would contain a control character' }],
  ['d/{key}', '\xff', 'd/#', { reason: 'the key is not UTF-8' }],
])('%s <= t with the key %j', (name, key, filter, topic) => {
  const [route] = outboundRoutes([parseAnyRoute(`${name} <= t`, '--route')])
  const headers = [{ key: 'kind', value: Buffer.from('door/left') }]
  expect(route!.filter).toBe(filter)
  expect(topicOfRecord(route!, { key: Buffer.from(key, 'latin1'), headers })).toEqual(topic)
})

test('a filter before => may contain <=', () => {
  expect(parseAnyRoute('a<=b => t', '--route')).toMatchObject({ direction: 'in', filter: 'a<=b' })
})

const warningsOf = (...routes: string[]) =>
  routeWarnings(routes.map((route) => parseAnyRoute(route, '--route')))

test.each([
  [['a/+ => t key=id'], "the same key 'id'. Use key=$.id for a field of the payload"],
  [['a/+ => t key=$id'], 'Use key=$.id for'],
  [['a/+ => t key=$["id"]'], 'Use key=$.FIELD for'],
  [['a/+ => t key=$1'], 'Use key={1} for'],
  [['a/# => t key=topic'], 'Use key={topic} for'],
  [['a/+ => t key=${topic}'], "the '$' in '${topic}' is kept as text. Write {topic} without it"],
  [['a/+ => t key=car-${1}'], 'Write {1} without it'],
  [['a/+ => t key=#{topic}'], 'Write {topic} without it'],
  [['a/+/+ => t key={1}-$2'], '$2 is copied into the key literally. Use {topic}'],
  [['a/+ => t key={1}-$.id'], '$.id is copied'],
  [['a/b => t key=%c'], '%c is copied'],
  [['a/+ => t key=topic(2)'], 'topic(2) is copied'],
  [['a/+ => t key="{1}"'], '" is copied'],
  [['a/+ => t value=$.items[0]'], "'items[0]' is read as the name of one field"],
  [['a/:id => t'], "':id' is matched literally"],
  [['a/${key} <= t'], 'Write {key} without it'],
  [['a/$key <= t'], "'$key' is published literally"],
  [['a/* => t'], "'*' is matched literally"],
  [['a/** => t'], "'**' is matched literally"],
  [['a/> => t'], "'>' is matched literally"],
  [['a/*/cmd <= t'], "'*' is published literally"],
  [
    ['devices/{key}/cmd => t'],
    "To publish from Kafka to devices, use <= instead of =>, as in 'devices/{key}/cmd <= commands'",
  ],
  [
    ['devices/{id}/up => t'],
    "'{id}' is matched literally. Use the wildcard + to match one level of an MQTT topic",
  ],
  [['a/# => t', 'a/b => u'], "it never applies, because 'a/# => t' comes first"],
])('warns about %j', (routes, warning) => {
  expect(warningsOf(...routes)).toEqual([expect.stringContaining(warning)])
})

test('does not warn about ordinary routes', () => {
  const routes = ['a/b => t key=hall', 'a/+ => t key=v-{1} continue', 'a/c => t key=$.id']
  routes.push('d/{key} <= t', 'e/2*3 => t', '# => all', '$SYS/# => system')
  expect(warningsOf(...routes)).toEqual([])
})

test.each(['$aws/{key}/$state <= t', 'a/+/+ => t key={1}#{2}', 'a/+ => t key=$.id value=$.W[kW]'])(
  'does not mistake %s for the syntax of another bridge',
  (route) => {
    expect(warningsOf(route)).toEqual([])
  },
)
