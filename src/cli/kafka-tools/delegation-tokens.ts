// Implements kafka-delegation-tokens. A delegation token is a temporary secret that lets a client
// authenticate as a user who has already authenticated in another way.
import { errors } from '../../../protocol/errors.ts'
import type { Client } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import {
  createToken,
  describeTokens,
  expireToken,
  type NamedPrincipal,
  renewToken,
} from '../../client/admin/delegation-tokens.ts'
import { column, tableLines } from './columns.ts'
import { javaError } from './java-error.ts'
import { type ToolDeclaration, type ToolOptions, ToolError } from './options.ts'
import { principalsOf, principalText } from './principals.ts'
import { onlyAction, rejectCombination, requireOptions, withToolClient } from './tool-client.ts'

export const delegationTokensTool = {
  name: 'kafka-delegation-tokens',
  summary: 'Create, renew, expire and describe delegation tokens',
  actions: {
    create: 'owner-principal renewer-principal max-life-time-period',
    renew: 'hmac renew-time-period',
    expire: 'hmac expiry-time-period',
    describe: 'owner-principal',
  },
  options: {
    create: ['flag', 'Create a token (requires --max-life-time-period)'],
    renew: ['flag', "Extend a token's expiry time (requires --hmac and --renew-time-period)"],
    expire: [
      'flag',
      'Expire a token now or at a given time (requires --hmac and --expiry-time-period)',
    ],
    describe: ['flag', 'List tokens and their details'],
    'bootstrap-server': ['value', 'Connect to the broker at HOST:PORT (required)'],
    'command-config': [
      'value',
      "Read the client's security settings from this file (required). A client that " +
        'authenticates with a token cannot create tokens',
    ],
    'owner-principal': [
      'optional',
      "With --create, set the token's owner. With --describe, show only this owner's tokens " +
        '(repeatable)',
    ],
    'renewer-principal': [
      'optional',
      'With --create, also allow this principal to renew the token (repeatable)',
    ],
    'max-life-time-period': [
      'optional',
      "Set the token's maximum lifetime in milliseconds, or -1 for the broker's default",
    ],
    'renew-time-period': [
      'optional',
      'Keep the token valid for this many milliseconds from now. Pass -1 to use the ' +
        "broker's default",
    ],
    'expiry-time-period': [
      'optional',
      'Expire the token this many milliseconds from now. Pass -1 to expire it immediately',
    ],
    hmac: ['optional', 'Select the token by its HMAC (its secret)'],
  },
} as const satisfies ToolDeclaration

const ACTIONS = { create, renew, expire, describe }
const REQUIRED = {
  create: ['max-life-time-period'],
  renew: ['hmac', 'renew-time-period'],
  expire: ['hmac', 'expiry-time-period'],
  describe: [],
}
const INCOMPATIBLE_OPTIONS = {
  create: ['hmac', 'renew-time-period', 'expiry-time-period'],
  renew: ['renewer-principal', 'max-life-time-period', 'expiry-time-period', 'owner-principal'],
  expire: ['renew', 'max-life-time-period', 'renew-time-period', 'owner-principal'],
  describe: ['renew-time-period', 'max-life-time-period', 'hmac', 'expiry-time-period'],
}

type Print = (text: string) => void

export async function delegationTokens(
  context: CommandContext,
  options: ToolOptions,
): Promise<number> {
  const action = onlyAction(
    options,
    ['create', 'renew', 'expire', 'describe'] as const,
    'Command must include exactly one action: --create, --renew, --expire or --describe',
  )
  requireOptions(options, ['bootstrap-server', 'command-config', ...REQUIRED[action]])
  rejectCombination(options, action, INCOMPATIBLE_OPTIONS[action])
  return withToolClient(context, options.one('bootstrap-server')!, async (client) => {
    await ACTIONS[action](client, options, context.out)
    return 0
  })
}

async function create(client: Client, options: ToolOptions, print: Print): Promise<void> {
  const renewers = principalsOf(options, 'renewer-principal')
  const maxLifetimeMs = options.number('max-life-time-period') ?? -1
  print(
    `Calling create token operation with renewers :${formatPrincipals(renewers)} , ` +
      `max-life-time-period :${maxLifetimeMs}\n`,
  )
  const [owner, other] = principalsOf(options, 'owner-principal')
  if (other !== undefined) options.warn('--create uses only the first --owner-principal.')
  const response = await createToken(client, owner, renewers, maxLifetimeMs)
  throwIfError(response.errorCode)
  print(`Created delegation token with tokenId : ${response.tokenId}\n`)
  const requester = {
    principalType: response.tokenRequesterPrincipalType,
    principalName: response.tokenRequesterPrincipalName,
  }
  const times = [response.issueTimestampMs, response.expiryTimestampMs, response.maxTimestampMs]
  print(table([rowOf({ ...response, requester, renewers, times })]))
}

async function renew(client: Client, options: ToolOptions, print: Print): Promise<void> {
  const hmac = options.one('hmac') ?? ''
  const renewPeriodMs = options.number('renew-time-period') ?? -1
  print(`Calling renew token operation with hmac :${hmac} , renew-time-period :${renewPeriodMs}\n`)
  const response = await renewToken(client, decodeHmac(hmac), renewPeriodMs)
  throwIfError(response.errorCode)
  print(`Completed renew operation. New expiry date : ${formatMinute(response.expiryTimestampMs)}`)
}

async function expire(client: Client, options: ToolOptions, print: Print): Promise<void> {
  const hmac = options.one('hmac') ?? ''
  const expiryTimePeriodMs = options.number('expiry-time-period') ?? -1
  print(
    `Calling expire token operation with hmac :${hmac} , expire-time-period :${expiryTimePeriodMs}\n`,
  )
  const response = await expireToken(client, decodeHmac(hmac), expiryTimePeriodMs)
  throwIfError(response.errorCode)
  print(`Completed expire operation. New expiry date : ${formatMinute(response.expiryTimestampMs)}`)
}

async function describe(client: Client, options: ToolOptions, print: Print): Promise<void> {
  const owners = principalsOf(options, 'owner-principal')
  print(
    owners.length === 0
      ? 'Calling describe token operation for current user.\n'
      : `Calling describe token operation for owners: ${formatPrincipals(owners)}\n`,
  )
  const { errorCode, tokens } = await describeTokens(client, owners)
  throwIfError(errorCode)
  const rows = tokens.map((token) => {
    const requester = {
      principalType: token.tokenRequesterPrincipalType,
      principalName: token.tokenRequesterPrincipalName,
    }
    const times = [token.issueTimestamp, token.expiryTimestamp, token.maxTimestamp]
    return rowOf({ ...token, requester, times })
  })
  print(`Total number of tokens : ${tokens.length}${table(rows)}`)
}

/** Throws unless the error code is NONE. */
function throwIfError(errorCode: number): void {
  if (errorCode !== errors.NONE) throw new ToolError(javaError(errorCode, null))
}

/**
 * Decodes the HMAC. Throws if it has characters that are not base64, because lenient decoding would
 * silently produce a different secret.
 */
function decodeHmac(hmac: string): Buffer {
  if (/^[A-Za-z0-9+/]*={0,2}$/.test(hmac)) return Buffer.from(hmac, 'base64')
  throw new ToolError(
    '--hmac is not valid base64. Copy the whole value from the HMAC column of --describe.',
  )
}

const COLUMNS = [
  column('TOKENID', 15),
  column('HMAC', 30),
  column('OWNER', 15),
  column('REQUESTER', 15),
  column('RENEWERS', 25),
  column('ISSUEDATE', 15),
  column('EXPIRYDATE', 15),
  column('MAXDATE', 15),
]

/** Kafka's tool prints a line break before and after each line. */
function table(rows: readonly (readonly string[])[]): string {
  return tableLines(COLUMNS, rows)
    .map((line) => `\n${line}\n`)
    .join('')
}

function rowOf(
  token: NamedPrincipal & {
    readonly tokenId: string
    readonly hmac: Buffer
    readonly requester: NamedPrincipal
    readonly renewers: readonly NamedPrincipal[]
    /** The issue time, the expiry time and the maximum expiry time. */
    readonly times: readonly number[]
  },
): string[] {
  const { tokenId, hmac, requester, renewers, times } = token
  return [
    tokenId,
    hmac.toString('base64'),
    principalText(token),
    principalText(requester),
    formatPrincipals(renewers),
    ...times.map(formatMinute),
  ]
}

function formatPrincipals(principals: readonly NamedPrincipal[]): string {
  return `[${principals.map(principalText).join(', ')}]`
}

/** Formats a timestamp in local time, to the minute. */
function formatMinute(timestampMs: number): string {
  const at = new Date(timestampMs)
  const two = (part: number): string => String(part).padStart(2, '0')
  const day = `${at.getFullYear()}-${two(at.getMonth() + 1)}-${two(at.getDate())}`
  return `${day}T${two(at.getHours())}:${two(at.getMinutes())}`
}
