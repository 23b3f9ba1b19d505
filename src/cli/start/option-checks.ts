// Checks the options of the add-ons of `samsa start`, before anything starts or stops.
import { usageFailure } from '../../../base/start-failure.ts'
import { portNumber } from '../../config/port-number.ts'
import type { CommandContext } from '../shared/context.ts'
import { PORT_OPTIONS, type StartOptionName, type StartOptions } from '../../project/options.ts'

/** Runs the check of an option's value, and adds the value's origin to a failure. */
export type CheckValue = (name: StartOptionName, index: number, check: () => unknown) => void

const MQTT_OPTIONS = ['mqtt-host', 'mqtt-origin', 'route', 'routes'] as const

/** Rejects with StartFailure. */
export async function checkOptions(
  context: CommandContext,
  options: StartOptions,
  check: CheckValue,
): Promise<void> {
  const reject = (name: StartOptionName, message: string): void =>
    check(name, 0, () => {
      throw usageFailure(message)
    })
  for (const name of PORT_OPTIONS) {
    const text = options[name]
    if (text !== undefined) portNumber(`--${name}`, text)
  }
  if (options['console-port'] !== undefined && options['no-console'])
    reject('no-console', '--console-port and --no-console cannot be used together.')
  const form = options['rest-protobuf-json']
  if (form !== undefined && options['rest-port'] === undefined)
    reject('rest-protobuf-json', '--rest-protobuf-json requires --rest-port.')
  if (form !== undefined && form !== 'standard')
    reject(
      'rest-protobuf-json',
      `Invalid value '${form}' for --rest-protobuf-json: expected standard.`,
    )
  if (options['mqtt-port'] !== undefined) return checkMqttOptions(context, options, check)
  const idle = MQTT_OPTIONS.find((name) => options[name]?.length)
  if (idle) reject(idle, `--${idle} requires --mqtt-port, the port that MQTT clients connect to.`)
}

async function checkMqttOptions(context: CommandContext, options: StartOptions, check: CheckValue) {
  const { deadLetterTopicOf, routesOf } = await import('../shared/servers/mqtt-routes.ts')
  const { parseMqttHost } = await import('./mqtt-host.ts')
  const { originOf } = await import('./mqtt.ts')
  for (const [i, route] of options.route.entries())
    check('route', i, () => routesOf(context, { route: [route], routes: undefined }))
  check('routes', 0, () => routesOf(context, options))
  check('dead-letter-topic', 0, () => deadLetterTopicOf(options))
  check('mqtt-host', 0, () => parseMqttHost(options['mqtt-host']))
  for (const [i, origin] of options['mqtt-origin'].entries())
    check('mqtt-origin', i, () => originOf(origin))
}
