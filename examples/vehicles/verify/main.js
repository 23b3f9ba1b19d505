// Checks the services' results for the cars' data, and their access control.
import { conclude } from '../../lib/conclusion.js'
import { startSystem } from '../src/system.ts'

const TOKEN_SECONDS = 30

export async function verify(workspace) {
  // With a short token lifetime, every service has to re-authenticate during the checks.
  process.env.CLIENT_TOKEN_SECONDS = String(TOKEN_SECONDS)
  const { password, mqtt, canSearch } = await startSystem(workspace)
  Object.assign(process.env, {
    PASSWORD: password,
    MQTT_URL: mqtt.carsUrl,
    LOG_DIRECTORY: workspace.path('logs'),
    CLIENTS_DIRECTORY: workspace.path('clients'),
    CLIENT_PROPERTIES: workspace.path('clients', 'admin.properties'),
  })

  console.log('Running the checks. They send invalid tokens and messages, which cause warnings.')
  // The checks read the variables when they are loaded.
  const { runChecks } = await import('./steps.js')
  await runChecks(TOKEN_SECONDS, canSearch)
  await conclude(workspace, canSearch ? 108 : 102)
}
