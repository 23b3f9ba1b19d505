// The `filters` parameter of the requests that list containers and networks.
import { ownValue } from '../../base/own-value.ts'
import { RestError } from '../net/rest/exchange.ts'
import type { Container } from './container.ts'
import type { DockerNetwork, Engine } from './engine.ts'
import { objectIn, parseFields, textsIn } from './json-fields.ts'

type Labels = Readonly<Record<string, string>>
type Filters = ReadonlyMap<string, readonly string[]>
type Predicates = Readonly<Record<string, (value: string) => boolean>>

export function parseFilters(query: URLSearchParams): Filters {
  const filters = parseFields(query.get('filters') ?? '', 'filters')
  // A filter is either a list of values, or an object with the values as its keys.
  const valuesOf = (name: string): readonly string[] =>
    Array.isArray(filters[name]) ? textsIn(filters, name) : Object.keys(objectIn(filters, name))
  const entries = Object.keys(filters).map((name) => [name, valuesOf(name)] as const)
  return new Map(entries.filter(([, values]) => values.length > 0))
}

export function matchesContainer(filters: Filters, engine: Engine, container: Container): boolean {
  const { id, name, spec, state, aliases } = container
  const networks = engine.networks.filter((network) => aliases.has(network.name))
  const hostPorts = container.network.hostPorts().map(([, hostPort]) => hostPort)
  const hasPort = (ports: readonly number[], value: string): boolean => {
    const [, from, to = from] = /^(\d+)(?:-(\d+))?(?:\/tcp)?$/.exec(value) ?? []
    return ports.some((port) => port >= Number(from) && port <= Number(to))
  }
  const tests: Predicates = {
    status: (value) => value === state.status,
    health: (value) => value === (spec.hasHealthCheck ? container.health : 'none'),
    exited: (value) => state.status === 'exited' && value === (state.error === '' ? '0' : '1'),
    ancestor: (value) =>
      fullName(value) === fullName(spec.image.name) ||
      spec.image.id.startsWith(value.replace(/^(sha256:)?/, 'sha256:')),
    network: (value) => networks.some((one) => one.name === value || one.id.startsWith(value)),
    expose: (value) => hasPort([...spec.ports.keys()], value),
    publish: (value) => hasPort(hostPorts, value),
    volume: () => false,
  }
  return matches(filters, { id, name, labels: spec.labels }, tests)
}

export function matchesNetwork(filters: Filters, engine: Engine, network: DockerNetwork): boolean {
  const isBuiltIn = network.name === 'bridge'
  const isUsed = isBuiltIn || engine.containers.some(({ aliases }) => aliases.has(network.name))
  return matches(filters, network, {
    type: (value) => value === (isBuiltIn ? 'builtin' : 'custom'),
    driver: (value) => value === 'bridge',
    scope: (value) => value === 'local',
    dangling: (value) => /^(1|true)$/.test(value) !== isUsed,
  })
}

/** Each wanted label has the form KEY or KEY=VALUE. */
export function hasLabels(labels: Labels, wanted: readonly string[]): boolean {
  const present = new Set(presentLabels(labels))
  return wanted.every((label) => present.has(label))
}

/** Returns each label in both forms that a filter can have. */
export function presentLabels(labels: Labels): string[] {
  return Object.entries(labels).flatMap(([key, text]) => [key, `${key}=${text}`])
}

/** Throws RestError if the result depends on a filter that has no test. */
function matches(filters: Filters, { id, name, labels }: DockerNetwork, more: Predicates): boolean {
  const tests: Predicates = {
    id: (value) => id.startsWith(value),
    // Docker takes a regular expression. The libraries use only the anchors.
    name: (value) => `^${name}$`.includes(value.replace(/^\^\/?\??/, '^')),
    label: () => hasLabels(labels, filters.get('label')!),
    ...more,
  }
  let unknown: string | undefined
  for (const [filter, values] of filters) {
    const test = ownValue(tests, filter)
    if (test === undefined) unknown = filter
    else if (!values.some(test)) return false
  }
  if (unknown === undefined) return true
  const known = Object.keys(tests).join(', ')
  throw new RestError(400, `Samsa cannot filter by '${unknown}': expected one of ${known}.`)
}

function fullName(image: string): string {
  const name = image.replace(/^docker\.io\//, '')
  return /:[^/]+$/.test(name) ? name : `${name}:latest`
}
