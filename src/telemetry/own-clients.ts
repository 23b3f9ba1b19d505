// Samsa's own programs among the clients of a broker: people do not look for them there.

/** By which brokers know the console. */
export const CONSOLE_CLIENT_ID = 'samsa-console'

/** Of the schema registry, in a broker or alone. */
export const REGISTRY_CLIENT_ID = 'samsa-registry'

/** Brokers and controllers ask each other too. */
export function isOfNode(clientId: string | null): boolean {
  return clientId !== null && /^(node|broker)-\d+(-|$)/.test(clientId)
}

/** What it asks and is refused is no news for anybody. */
export function isOwn(clientId: string | null): boolean {
  return clientId === CONSOLE_CLIENT_ID || clientId === REGISTRY_CLIENT_ID || isOfNode(clientId)
}
