// Identifies Samsa's own components among a broker's clients, so that they can be told apart from
// the user's applications.

/** The client ID of the console. */
export const CONSOLE_CLIENT_ID = 'samsa-console'

/** The client ID of the schema registry, whether embedded in a broker or standalone. */
export const REGISTRY_CLIENT_ID = 'samsa-registry'

/** The client ID of the test fixture. */
export const FIXTURE_CLIENT_ID = 'samsa-testing'

/** Whether the client ID belongs to a broker or controller. */
export function isNodeClient(clientId: string | null): boolean {
  return clientId !== null && /^(node|broker)-\d+(-|$)/.test(clientId)
}

/**
 * Whether the client is the console, the schema registry, a broker or a controller. Their errors
 * are of no interest to users.
 */
export function isInternalClient(clientId: string | null): boolean {
  return clientId === CONSOLE_CLIENT_ID || clientId === REGISTRY_CLIENT_ID || isNodeClient(clientId)
}
