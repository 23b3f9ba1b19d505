// Starts the broker with broker.properties, and with the settings that depend on this run.
import { writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { readTextFile } from '../../../lib/text-file.ts'
import type { Workspace } from '../../../lib/workspace.ts'
import { setting } from '../settings.ts'
import type { MqttPlan } from './mqtt.ts'

const PROPERTIES = new URL('../../broker.properties', import.meta.url)
const SEED = fileURLToPath(new URL('../../seed', import.meta.url))
const PLAIN_MODULE = 'org.apache.kafka.common.security.plain.PlainLoginModule'

export async function startBroker(workspace: Workspace, mqtt: MqttPlan): Promise<void> {
  const settings = [
    readTextFile(PROPERTIES),
    `listeners=SASL_PLAINTEXT://${setting('KAFKA')}`,
    `sasl.oauthbearer.expected.issuer=${setting('LOGIN_URL')}`,
    `sasl.oauthbearer.jwks.endpoint.url=${setting('LOGIN_URL')}/jwks`,
    ...mechanismSettings(mqtt.passwords),
  ]
  // Other users of the machine could read passwords on the command line.
  const file = workspace.path('broker.properties')
  writeFileSync(file, `${settings.join('\n')}\n`)
  await workspace.startBroker([file, '--no-console', `--seed=${SEED}`, ...mqtt.brokerOptions])
}

/** The broker does not store PLAIN users, so they exist only in the runs that list them. */
function mechanismSettings(passwords: Record<string, string>): string[] {
  const users = Object.entries(passwords).map(([name, password]) => `user_${name}="${password}"`)
  if (users.length === 0) return ['sasl.enabled.mechanisms=OAUTHBEARER']
  const login = `${PLAIN_MODULE} required ${users.join(' ')};`
  return [
    'sasl.enabled.mechanisms=OAUTHBEARER,PLAIN',
    `listener.name.sasl_plaintext.plain.sasl.jaas.config=${login}`,
  ]
}
