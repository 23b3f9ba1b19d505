// The credentials of the services. Each has a client ID and a secret, in a properties file that
// Java clients, samsa/streams and Samsa's commands all accept.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setting } from './settings.ts'

export const CLIENT_ID = 'sasl.oauthbearer.client.credentials.client.id'
export const CLIENT_SECRET = 'sasl.oauthbearer.client.credentials.client.secret'
const TOKEN_URL = 'sasl.oauthbearer.token.endpoint.url'
const JAVA_PACKAGE = 'org.apache.kafka.common.security.oauthbearer'
const TOKEN_TIMEOUT_MS = 10_000

export type Client = Record<string, string> &
  Record<typeof CLIENT_ID | typeof CLIENT_SECRET | typeof TOKEN_URL, string>

export function writeClient(file: string, id: string, secret: string): void {
  const client: Client = {
    'security.protocol': 'SASL_PLAINTEXT',
    'sasl.mechanism': 'OAUTHBEARER',
    'sasl.jaas.config': `${JAVA_PACKAGE}.OAuthBearerLoginModule required;`,
    'sasl.login.callback.handler.class': `${JAVA_PACKAGE}.OAuthBearerLoginCallbackHandler`,
    [TOKEN_URL]: `${setting('LOGIN_URL')}/token`,
    [CLIENT_ID]: id,
    [CLIENT_SECRET]: secret,
  }
  const lines = Object.entries(client).map(([key, value]) => `${key}=${value}\n`)
  mkdirSync(path.dirname(file), { recursive: true })
  writeFileSync(file, lines.join(''))
}

/** Reads a file of `writeClient`. By default, it is the file of the running service. */
export function readClient(file = setting('CLIENT_PROPERTIES')): Client {
  const lines = readFileSync(file, 'utf8').trim().split('\n')
  return Object.fromEntries(lines.map((line) => line.split(/=(.*)/, 2))) as Client
}

/** Fetches an access token for kafkajs or for calling another service. */
export async function clientToken(client = readClient()): Promise<string> {
  const response = await fetch(client[TOKEN_URL], {
    method: 'POST',
    headers: { authorization: `Basic ${btoa(`${client[CLIENT_ID]}:${client[CLIENT_SECRET]}`)}` },
    body: new URLSearchParams({ grant_type: 'client_credentials' }),
    signal: AbortSignal.timeout(TOKEN_TIMEOUT_MS),
  })
  if (!response.ok) throw new Error(`the login server responded with ${response.status}`)
  return ((await response.json()) as { access_token: string }).access_token
}
