// Creates, renews, expires and lists delegation tokens.
import { CreateDelegationToken } from '../../../protocol/api/38-create-delegation-token.ts'
import { RenewDelegationToken } from '../../../protocol/api/39-renew-delegation-token.ts'
import { ExpireDelegationToken } from '../../../protocol/api/40-expire-delegation-token.ts'
import { DescribeDelegationToken } from '../../../protocol/api/41-describe-delegation-token.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import { Client } from '../client.ts'
import { sendAdmin } from './retries.ts'

export interface NamedPrincipal {
  readonly principalType: string
  readonly principalName: string
}

/** Without `owner`, the token belongs to this client's user. */
export function createToken(
  client: Client,
  owner: NamedPrincipal | undefined,
  renewers: readonly NamedPrincipal[],
  maxLifetimeMs: number,
): Promise<ResponseOf<typeof CreateDelegationToken>> {
  const ownerPrincipalType = owner?.principalType ?? null
  const ownerPrincipalName = owner?.principalName ?? null
  const draft = { ownerPrincipalType, ownerPrincipalName, renewers, maxLifetimeMs }
  return sendAdmin(client, CreateDelegationToken, draft, { isOnce: true })
}

export function renewToken(client: Client, hmac: Uint8Array, renewPeriodMs: number) {
  return sendAdmin(client, RenewDelegationToken, { hmac, renewPeriodMs })
}

export function expireToken(client: Client, hmac: Uint8Array, expiryTimePeriodMs: number) {
  return sendAdmin(client, ExpireDelegationToken, { hmac, expiryTimePeriodMs }, { isOnce: true })
}

export function describeTokens(client: Client, owners: readonly NamedPrincipal[]) {
  return sendAdmin(client, DescribeDelegationToken, { owners })
}
