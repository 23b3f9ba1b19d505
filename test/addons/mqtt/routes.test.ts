import { expect, test } from 'vitest'
import { topicOfRecord } from '../../../src/addons/mqtt/outward-routes.ts'
import { routeWarnings } from '../../../src/addons/mqtt/route-warnings.ts'
import {
  fillTemplate,
  findRoutes,
  outward,
  parseAnyRoute,
  parseRoute,
  parseRouteFile,
} from '../../../src/addons/mqtt/routes.ts'
import { covers, matchTopic, overlap } from '../../../src/addons/mqtt/topic-filter.ts'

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
  ['a/b# => obd', 1, "'#' stands alone in the last level"],
  ['a/#/b => obd', 1, "'#' stands alone in the last level"],
  ['a/x+ => obd', 1, "'+' stands alone in its level"],
  ['a =>', 5, 'a Kafka topic is missing after =>'],
  ['a => key=x', 6, 'a Kafka topic is missing after =>'],
  ['a => o/x', 6, "'o/x' is no name of a Kafka topic: those have letters"],
  ['a => __consumer_offsets', 6, "'__consumer_offsets' is one of Kafka's own topics"],
  ['a/+ => obd key={2}', 16, 'there is no {2}: the filter has 1 wildcard.'],
  ['a/+ => {1} key={vin}', 16, "'{vin}' is not understood"],
  ['a/+ => {1} key={1', 16, "'{1' is not understood"],
  ['a => b key=x key=y', 14, "'key=y' is not understood"],
  ['a => b value=speed', 14, "'speed' is no field of a JSON payload"],
  ['a => b key=$.x.', 12, "'$.x.' is no field of a JSON payload"],
  ['a => b value=$..x', 14, "'$..x' is no field of a JSON payload"],
  ['a => b kye=x', 8, "'kye=x' is not understood"],
  ['a => b key=$.id empty=null', 17, 'an empty payload has no field for the key'],
  ['a => b continue continue', 17, "'continue' is not understood"],
  [' <= b', 2, 'an MQTT topic is missing before <='],
  ['a <=', 5, 'a Kafka topic is missing after <='],
  ['a/+/c <= b', 3, 'before <= stands {key} in place of a wildcard'],
  ['a/{1} <= b', 3, "'{1}' is not understood: allowed is {key}, {header.NAME}"],
  ['a/{key <= b', 3, "'{key' is not understood"],
  ['a <= __mqtt_sessions', 6, "'__mqtt_sessions' is one of Kafka's own topics"],
  ['a <= b key=x', 8, "'key=x' is not understood: allowed is retain"],
])('rejects %s at character %i', (text, at, why) => {
  expect(() => parseAnyRoute(text, '--route')).toThrow(`--route '${text}', character ${at}: ${why}`)
})

test('a route file allows comments and CRLF, and errors name the line', () => {
  const text = '\uFEFF# cars\r\nvehicles/+ => cars\r\n\r\n#old/+ => old\r\n# => rest\r\n'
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
  ['d/{key}/cmd', 'a/b', 'd/+/cmd', { reason: "the key holds a '/'" }],
  ['{key}', '$SYS/x', '#', { reason: "the key begins with '$'" }],
  ['d/{key}', '', 'd/#', { reason: 'the record has no key' }],
  ['d/{header.x}', 'a', 'd/#', { reason: 'the record has no header x' }],
  ['d/{key}', '#', 'd/#', { reason: "a topic holds no '+', '#' or null character" }],
  ['d/{key}', 'a\n', 'd/#', { reason: 'the MQTT topic would hold a control character' }],
  ['d/{key}', '\xff', 'd/#', { reason: 'the key is not UTF-8' }],
])('%s <= t with the key %j', (name, key, filter, topic) => {
  const [route] = outward([parseAnyRoute(`${name} <= t`, '--route')])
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
  [['a/+ => t key=$1'], 'Use key={1} for'],
  [['a/# => t key=topic'], 'Use key={topic} for'],
  [['a/* => t'], "'*' is matched literally"],
  [['a/** => t'], "'**' is matched literally"],
  [['a/> => t'], "'>' is matched literally"],
  [['a/*/cmd <= t'], "'*' is published literally"],
  [['devices/{key}/cmd => t'], 'A route to devices uses <='],
  [['devices/{id}/up => t'], "'{id}' is matched literally. Use + for one level"],
  [['a/# => t', 'a/b => u'], "it never applies, because 'a/# => t' comes first"],
])('warns about %j', (routes, warning) => {
  expect(warningsOf(...routes)).toEqual([expect.stringContaining(warning)])
})

test('does not warn about ordinary routes', () => {
  const routes = ['a/b => t key=hall', 'a/+ => t key=v-{1} continue', 'a/c => t key=$.id']
  routes.push('d/{key} <= t', 'e/2*3 => t', '# => all', '$SYS/# => system')
  expect(warningsOf(...routes)).toEqual([])
})
