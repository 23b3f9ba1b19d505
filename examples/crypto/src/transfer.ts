// A transfer of money, and the records that result from it.
import { fieldsOf, isName, isPositiveInteger, NAME_RULE, withFields } from './fields.ts'

/** Deposits come from this account. Only its balance may be negative, so a coin's total is 0. */
export const BANK = 'bank'

export interface Transfer {
  id: string
  from: string
  to: string
  /** An integer in the coin's smallest unit, which avoids rounding errors. */
  amount: number
  /** Default: the key of the record. */
  coin?: string
}

export type Outcome =
  | { result: 'done'; fromBalance: number; toBalance: number }
  | { result: 'not enough money' | 'too much money' }

export type Receipt = Transfer & Outcome & { coin: string }

export interface LedgerEntry {
  id: string
  other: string
  change: number
  balance: number
}

export type Balance = Pick<LedgerEntry, 'balance'>

export const checkReceipt = withFields<Receipt>({
  to: 'string',
  amount: 'number',
  result: 'string',
})
export const checkBalance = withFields<Balance>({ balance: 'number' })

/** Validates a transfer and returns its known fields. */
export function checkTransfer(value: unknown): Transfer {
  const { id, from, to, amount, coin } = fieldsOf(value)
  if (!isName(id) || !isName(from) || !isName(to)) {
    throw new TypeError(`"id", "from" and "to" must be ${NAME_RULE}`)
  }
  if (from === to) throw new TypeError('the sender and the recipient must be different')
  if (!isPositiveInteger(amount)) throw new TypeError('"amount" must be a positive integer')
  if (coin === undefined) return { id, from, to, amount }
  if (typeof coin !== 'string') throw new TypeError('"coin" must be a string')
  return { id, from, to, amount, coin }
}

export function receiptKey(coin: string, { from, id }: Transfer): string {
  return `${coin} ${from} ${id}`
}

export function accountKey(user: string, coin: string): string {
  return `${user} ${coin}`
}
