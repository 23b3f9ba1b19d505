// Matches requests against a table of routes such as 'GET /subjects/{subject}/versions'.
import { RestError, type RestRequest } from './exchange.ts'

interface Found<Target> {
  readonly target: Target
  /** The values of the placeholders in braces, in order. */
  readonly values: readonly string[]
}

export type Router<Target> = (request: Pick<RestRequest, 'method' | 'path'>) => Found<Target>

/**
 * Creates a router that picks the first matching route and treats HEAD as GET. If none matches, it
 * throws RestError 404 or 405.
 */
export function router<Target>(table: Readonly<Record<string, Target>>): Router<Target> {
  const find = routeFinder(table)
  return ({ method, path }) => {
    const found = find(method === 'HEAD' ? 'GET' : method, path)
    if ('target' in found) {
      return { target: found.target, values: found.parameters.map(([, value]) => value) }
    }
    if (found.methods.length === 0) throw new RestError(404, `Path not found: /${path.join('/')}.`)
    const methods = [...new Set(found.methods)].join(', ')
    throw new RestError(
      405,
      `The method ${method} is not allowed for /${path.join('/')}. Allowed methods: ${methods}.`,
    )
  }
}

/** The name and the value of each placeholder, in order. */
type PathParameters = readonly (readonly [name: string, value: string])[]

/** The first matching route, or else the methods of the routes that match only the path. */
type Match<Target> =
  | { readonly target: Target; readonly parameters: PathParameters }
  | { readonly methods: readonly string[] }

/**
 * Like `router`, for a server that has its own error responses. `decode` is applied to the segments
 * that fill placeholders.
 */
export function routeFinder<Target>(
  table: Readonly<Record<string, Target>>,
  decode = (segment: string): string => segment,
): (method: string, path: readonly string[]) => Match<Target> {
  const routes = Object.entries(table).map(([route, target]) => {
    const [method, path] = route.split(' ') as [string, string]
    return { method, target, pattern: path.split('/').filter((segment) => segment !== '') }
  })
  return (method, path) => {
    const methods: string[] = []
    for (const route of routes) {
      const parameters = matchPath(route.pattern, path, decode)
      if (parameters === undefined) continue
      if (route.method === method) return { target: route.target, parameters }
      methods.push(route.method)
    }
    return { methods }
  }
}

function matchPath(
  pattern: readonly string[],
  path: readonly string[],
  decode: (segment: string) => string,
): PathParameters | undefined {
  if (pattern.length !== path.length) return undefined
  const parameters: [string, string][] = []
  for (const [i, part] of pattern.entries()) {
    const segment = path[i]!
    const isPlaceholder = part.startsWith('{')
    if (isPlaceholder ? segment === '' : segment !== part) return undefined
    if (isPlaceholder) parameters.push([part.slice(1, -1), decode(segment)])
  }
  return parameters
}
