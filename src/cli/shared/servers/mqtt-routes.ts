// Parses the MQTT routing options of `samsa mqtt` and `samsa start`.
import { pushAll } from '../../../../base/arrays.ts'
import {
  type AnyRoute,
  BadRoute,
  DEFAULT_ROUTE,
  parseAnyRoute,
  parseRoute,
  parseRouteFile,
  invalidKafkaTopic,
} from '../../../addons/mqtt/routes.ts'
import { usageFailure } from '../../../../base/start-failure.ts'
import { type CommandContext } from '../context.ts'
import { readText } from '../../../config/text-file.ts'
import { DEFAULT_DEAD_LETTER_TOPIC } from '../../../addons/mqtt/own-topics.ts'

export interface RouteOptions {
  readonly route: readonly string[]
  readonly routes: string | undefined
  readonly 'dead-letter-topic': string | undefined
}

/**
 * Returns the routes from --route, followed by those from --routes, or the default route if neither
 * is given. Throws StartFailure.
 */
export function routesOf(
  context: CommandContext,
  options: Pick<RouteOptions, 'route' | 'routes'>,
): AnyRoute[] {
  try {
    const routes = options.route.map((text) => parseAnyRoute(text, '--route'))
    if (options.routes !== undefined) {
      pushAll(routes, parseRouteFile(readText(context, options.routes), options.routes))
      if (routes.length === 0) throw usageFailure(`${options.routes} contains no routes.`)
    }
    return routes.length === 0 ? [parseRoute(DEFAULT_ROUTE, 'default')] : routes
  } catch (error) {
    throw error instanceof BadRoute ? usageFailure(error.message) : error
  }
}

export function deadLetterTopicOf(options: RouteOptions): string {
  const topic = options['dead-letter-topic'] ?? DEFAULT_DEAD_LETTER_TOPIC
  const rejection = invalidKafkaTopic(topic)
  if (rejection === undefined) return topic
  throw usageFailure(`Invalid value for --dead-letter-topic: '${topic}' ${rejection}.`)
}
