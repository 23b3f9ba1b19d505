// Generates edits of MQTT routes. Each route maps the MQTT topics below `level` to a Kafka topic.
import assert from 'node:assert/strict'
import { seededRandom } from '../../../base/random.ts'

export const TOPICS = ['doors', 'lamps', 'commands', 'orders', 'configs', 'settings']
export const specsOf = (names) => names.map((name) => ({ name, numPartitions: 1 }))

const PLAIN = { isOff: false, retain: false, wildcard: '+', options: '' }
const ROUTES = [
  { direction: 'in', level: 'door', topic: 'doors', otherTopic: 'lamps' },
  { direction: 'in', level: 'gate', topic: 'doors', otherTopic: 'lamps' },
  // This route can write to every Kafka topic.
  { direction: 'in', level: '+', topic: '{1}', otherTopic: 'lamps', isOff: true },
  { direction: 'out', level: 'cmd', topic: 'commands', otherTopic: 'orders' },
  { direction: 'out', level: 'alarm', topic: 'commands', otherTopic: 'doors', isOff: true },
  { direction: 'out', level: 'config', topic: 'configs', otherTopic: 'settings', retain: true },
].map((route) => ({ ...PLAIN, ...route }))

const EDITS = {
  toggle: ({ isOff }) => ({ isOff: !isOff }),
  rename: ({ topic, otherTopic }) => ({ topic: otherTopic, otherTopic: topic }),
  move: ({ level }) => ({
    level: level === '+' ? level : level.endsWith('x') ? level.slice(0, -1) : `${level}x`,
  }),
  widen: ({ wildcard }) => ({ wildcard: wildcard === '+' ? '#' : '+' }),
  option: ({ retain, options }) => ({ retain: !retain, options: options ? '' : ' continue' }),
}
const CHANGES = [...Object.keys(EDITS), 'toggle', 'toggle', 'reorder', 'undo', 'partitions', 'loss']

const textOf = ({ direction, level, topic, wildcard, options, retain }) =>
  direction === 'in'
    ? `${level}/${wildcard} => ${topic}${options}`
    : `${level}/{key} <= ${topic}${retain ? ' retain' : ''}`

/** With `readsOwnMessages`, an outbound route may read the Kafka topic of an inbound one. */
export function historyOf(seed: number, { readsOwnMessages = true } = {}) {
  const first = ROUTES.map((one) =>
    one.level === 'alarm' && !readsOwnMessages ? { ...one, otherTopic: 'orders' } : one,
  )
  const random = seededRandom(seed)
  const pick = (items) => items[random.uint32() % items.length]
  let routes = first
  const history = {
    pick,
    steps: [] as string[],
    /** True once two Kafka topics may have supplied one retained message. */
    isRenamed: false,
    active: (direction) => routes.filter((one) => !one.isOff && one.direction === direction),
    texts: () => routes.filter(({ isOff }) => !isOff).map(textOf),
    change() {
      let [change, route] = ['', routes[0]]
      for (let count = pick([1, 2]); count > 0; count--) {
        change = pick(CHANGES)
        route = pick(routes)
        routes = routes.map((one) => (one === route ? { ...one, ...EDITS[change]?.(one) } : one))
        if (change === 'reorder') routes = routes.toReversed()
        if (change === 'undo') routes = first
        history.isRenamed ||= change === 'rename' && route.direction === 'out'
      }
      const topic = TOPICS.includes(route.topic) ? route.topic : 'lamps'
      history.steps.push(`${change} ${topic}: ${history.texts().join(', ')}`)
      return { change, topic }
    },
    check: (isTrue, what) => assert.ok(isTrue, [what, ...history.steps].join('\n')),
  }
  history.steps.push(history.texts().join(', '))
  return history
}
