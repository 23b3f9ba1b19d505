// `samsa transactions` lists, describes and aborts transactions, and explains what an open
// transaction is waiting for.
import { ownValue } from '../../../base/own-value.ts'
import { printable } from '../../../base/printable.ts'
import { printedCommand } from '../../client/printed-command.ts'
import { withCommandConfig } from '../shared/command-config.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import { type Client, KafkaError } from '../../client/index.ts'
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { checkActionOptions } from '../shared/action-options.ts'
import { type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import { CONNECTION_OPTIONS, withClient } from '../shared/connection.ts'
import type { CommandContext } from '../shared/context.ts'
import {
  abortTransaction,
  type DescribedTransaction,
  describeTransaction,
  listTransactions,
} from '../../client/admin/transactions.ts'

export const transactionsDeclaration = {
  name: 'transactions',
  summary: 'List (the default), describe or abort transactions',
  operands: ['[list|describe|abort]', '[TRANSACTIONAL-ID...]'],
  deletes: ['abort'],
  options: {
    ...CONNECTION_OPTIONS,
    all: {
      type: 'boolean',
      short: 'a',
      actions: ['list'],
      doc: 'Include transactional IDs that have no open transaction',
    },
    json: { type: 'boolean', doc: 'Print one JSON object per line' },
  },
  examples: [
    'samsa transactions',
    'samsa transactions describe payments',
    'samsa transactions abort payments',
  ],
} as const satisfies CommandDeclaration

interface OutputOptions {
  readonly all: boolean
  readonly json: boolean
  readonly now: number
}

type Action = (client: Client, ids: readonly string[], output: OutputOptions) => Promise<string[]>

const ACTIONS: Readonly<Record<string, Action>> = { list, describe, abort }

export async function transactions(
  context: CommandContext,
  words: readonly string[],
): Promise<number> {
  const { options, operands } = parseArguments(transactionsDeclaration, words)
  const [action = 'list', ...ids] = operands
  const act = ownValue(ACTIONS, action)
  if (act === undefined) {
    throw usageFailure(
      `Unknown action '${action}' for samsa transactions. Expected list, describe or abort.`,
    )
  }
  if (action === 'list' && ids.length > 0) {
    throw usageFailure(
      'The list action does not accept a transactional ID. To show a single transaction, ' +
        "use 'samsa transactions describe'.",
    )
  }
  if (action !== 'list' && ids.length === 0) {
    throw usageFailure(`The ${action} action requires a transactional ID.`)
  }
  checkActionOptions(transactionsDeclaration, action, options)
  const output = { all: options.all, json: options.json, now: context.clock.now() }
  return withClient(
    withCommandConfig(context, options['command-config']),
    options['bootstrap-server'],
    async (client) => {
      const lines = await act(client, ids, output)
      // The escapes are also valid in JSON.
      context.out(lines.map((line) => `${printable(line)}\n`).join(''))
      return 0
    },
  )
}

async function list(
  client: Client,
  _: readonly string[],
  output: OutputOptions,
): Promise<string[]> {
  const found = await listTransactions(client, output.all ? 'all' : 'open')
  found.sort((a, b) => (a.transactionalId < b.transactionalId ? -1 : 1))
  return found.map((one) => (output.json ? jsonOf(one) : describeState(one, output.now)))
}

async function describe(
  client: Client,
  ids: readonly string[],
  output: OutputOptions,
): Promise<string[]> {
  const lines: string[] = []
  for (const id of ids) {
    const found = await describeOne(client, id)
    if (output.json) {
      lines.push(jsonOf(found))
      continue
    }
    const { producerId, producerEpoch, transactionTimeoutMs } = found
    lines.push(
      describeState(found, output.now),
      `  producer ${producerId}  epoch ${producerEpoch}  timeout ${seconds(transactionTimeoutMs)}`,
    )
    if (found.topics.length > 0) lines.push(`  partitions ${partitionNamesOf(found).join(' ')}`)
  }
  return lines
}

async function abort(client: Client, ids: readonly string[]): Promise<string[]> {
  const lines: string[] = []
  for (const transactionalId of ids) {
    const found = await describeOne(client, transactionalId)
    const { transactionState } = found
    if (transactionState !== 'Ongoing') {
      throw new StartFailure(
        `Cannot abort: '${transactionalId}' has no open transaction (its state is ` +
          `${transactionState}).`,
      )
    }
    const errorCode = await abortTransaction(client, found)
    if (errorCode !== errors.NONE) {
      throw new KafkaError(errorCode, `the transaction of ${transactionalId}`)
    }
    lines.push(`aborted the transaction of '${transactionalId}'; its producer is fenced`)
  }
  return lines
}

async function describeOne(client: Client, transactionalId: string): Promise<DescribedTransaction> {
  const found = await describeTransaction(client, transactionalId)
  if (found !== undefined) return found
  throw new StartFailure(
    `Transactional ID '${transactionalId}' does not exist. ` +
      `Run '${printedCommand(client.target, 'transactions', '--all')}' to list all IDs.`,
  )
}

function describeState(found: DescribedTransaction, now: number): string {
  const { transactionalId: id, transactionTimeoutMs, transactionStartTimeMs } = found
  const places = partitionNamesOf(found)
  const age = now - transactionStartTimeMs
  switch (found.transactionState) {
    case 'Ongoing': {
      const left = transactionTimeoutMs - age
      const end = left > 0 ? `will be aborted in ${seconds(left)}` : 'is about to be aborted'
      return (
        `'${id}' has been open for ${seconds(age)} and ${end} unless its producer commits ` +
        'or aborts it'
      )
    }
    case 'PrepareCommit':
    case 'PrepareAbort': {
      const outcome = found.transactionState === 'PrepareCommit' ? 'committed' : 'aborted'
      return (
        `'${id}' is being ${outcome}, waiting for transaction markers to be written to ` +
        places.join(', ')
      )
    }
    case 'Empty':
      return `'${id}' has no transaction yet`
    default: {
      const outcome = found.transactionState === 'CompleteCommit' ? 'committed' : 'aborted'
      return `'${id}' has no open transaction; the last one was ${outcome}`
    }
  }
}

function partitionNamesOf({ topics }: DescribedTransaction): string[] {
  return topics.flatMap(({ topic, partitions }) => partitions.map((one) => `${topic}-${one}`))
}

function seconds(ms: number): string {
  return `${Math.max(0, Math.round(ms / 1000))} s`
}

function jsonOf({ errorCode, ...found }: DescribedTransaction): string {
  return JSON.stringify(
    errorCode === errors.NONE ? found : { ...found, error: errorName(errorCode) },
  )
}
