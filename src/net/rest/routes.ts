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
  const routes = Object.entries(table).map(([route, target]) => {
    const [method, path] = route.split(' ') as [string, string]
    const segments = path.split('/').filter((segment) => segment !== '')
    return { method, target, fixed: segments.map((one) => (one.startsWith('{') ? null : one)) }
  })
  return ({ method, path }) => {
    const fitting = routes.filter(
      ({ fixed }) =>
        fixed.length === path.length && fixed.every((one, i) => one === null || one === path[i]),
    )
    const found = fitting.find((route) => route.method === (method === 'HEAD' ? 'GET' : method))
    if (found !== undefined) {
      return { target: found.target, values: path.filter((_, i) => found.fixed[i] === null) }
    }
    if (fitting.length === 0) throw new RestError(404, `Path not found: /${path.join('/')}.`)
    const methods = [...new Set(fitting.map((route) => route.method))].join(', ')
    throw new RestError(
      405,
      `The method ${method} is not allowed for /${path.join('/')}. Allowed methods: ${methods}.`,
    )
  }
}
