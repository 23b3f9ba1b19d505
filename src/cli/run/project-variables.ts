// The variables that `samsa run --env` sets, for projects that read the broker's address from a
// variable of their own.
import { closestMatch } from '../../../base/nearest.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import type { TestKafka } from '../../testing/kafka.ts'

export interface ProjectVariable {
  readonly name: string
  /** The value, with placeholders such as {port}. */
  readonly template: string
}

type Addresses = Pick<TestKafka, 'bootstrapServers' | 'schemaRegistryUrl' | 'mqttUrl'>

const PLACEHOLDERS: Readonly<Record<string, (kafka: Addresses) => string>> = {
  servers: (kafka) => kafka.bootstrapServers,
  host: (kafka) => kafka.bootstrapServers.split(/[:,]/)[0]!,
  port: (kafka) => kafka.bootstrapServers.split(/[:,]/)[1]!,
  registry: (kafka) => kafka.schemaRegistryUrl,
  'registry-port': (kafka) => new URL(kafka.schemaRegistryUrl).port,
  mqtt: (kafka) => kafka.mqttUrl,
  'mqtt-port': (kafka) => new URL(kafka.mqttUrl).port,
}

/** Other braces are literal text, as in JSON or in `${NAME}`. */
const PLACEHOLDER = /(?<!\$)\{([a-z][\w-]*)\}/gi

/** Parses NAME or NAME=TEMPLATE. Throws StartFailure. */
export function parseProjectVariable(text: string): ProjectVariable {
  const [, name, template = '{servers}'] = /^([\w.-]+)(?:=(.*))?$/s.exec(text) ?? []
  if (name === undefined) {
    throw usageFailure(
      `Invalid variable name '${text.split('=')[0]}' for --env: expected NAME or NAME=TEMPLATE, ` +
        "such as KAFKA_ADDR or 'KAFKA_URL=kafka://{host}:{port}'.",
    )
  }
  const known = Object.keys(PLACEHOLDERS)
  const withDollar = known.find((one) => template.includes(`\${${one}}`))
  if (withDollar !== undefined) {
    throw usageFailure(
      `Invalid placeholder \${${withDollar}} in --env ${name}. Write {${withDollar}}, without ` +
        'the dollar sign.',
    )
  }
  const unknown = placeholdersIn(template).find((one) => !known.includes(one))
  if (unknown === undefined) return { name, template }
  const near = closestMatch(unknown.toLowerCase(), known)
  const hint =
    near === undefined
      ? `Valid placeholders are ${known.map((one) => `{${one}}`).join(', ')}.`
      : `Did you mean {${near}}?`
  throw usageFailure(`Unknown placeholder {${unknown}} in --env ${name}. ${hint}`)
}

export function needsRegistry({ template }: ProjectVariable): boolean {
  return placeholdersIn(template).some((name) => name.startsWith('registry'))
}

export function needsMqtt({ template }: ProjectVariable): boolean {
  return placeholdersIn(template).some((name) => name.startsWith('mqtt'))
}

export function projectVariables(
  variables: readonly ProjectVariable[],
  kafka: Addresses,
): Record<string, string> {
  return Object.fromEntries(
    variables.map(({ name, template }) => [
      name,
      template.replaceAll(PLACEHOLDER, (_, placeholder: string) =>
        PLACEHOLDERS[placeholder]!(kafka),
      ),
    ]),
  )
}

function placeholdersIn(template: string): string[] {
  return Array.from(template.matchAll(PLACEHOLDER), ([, name]) => name!)
}
