// The orders and invoices that four of the exercises share.
import { type Failure, placeName } from '../failure.ts'
import { contentOf, fieldsOf, type Output } from '../ledger.ts'
import {
  inputFailureFields,
  outputFailureFields,
  describeInput,
  type Input,
  type NewInput,
} from '../input.ts'
import type { PipelineRules } from '../pipeline.ts'

export const ORDER_PARTITIONS = 4
export const ORDER_TOPICS = { orders: ORDER_PARTITIONS, invoices: 1 } as const

export const INVOICING: PipelineRules = {
  topic: 'orders',
  partitions: ORDER_PARTITIONS,
  group: 'invoicing',
  resultName: () => 'invoice',
  judge: (output, inputs) => (output.topic === 'invoices' ? judgeInvoice(output, inputs) : []),
}

/** Creates orders with consecutive IDs. */
export class Orders {
  #count = 0

  next(partition: number, fields: Readonly<Record<string, number>> = {}): NewInput {
    const number = ++this.#count
    const id = `order-${number}`
    const order = { id, quantity: 2 + (number % 4), price: 150 + 35 * number, ...fields }
    return { id, partition, key: id, value: Buffer.from(JSON.stringify(order)) }
  }

  /** Returns several orders for one partition, which one poll can return together. */
  batch(partition: number): NewInput[] {
    return [this.next(partition), this.next(partition), this.next(partition)]
  }

  /** Returns the orders that precede the first start: some in each partition, several in one. */
  backlog(): NewInput[] {
    return [...this.wave(), this.next(0), this.next(0)]
  }

  /** Returns one order for each partition. */
  readonly wave = (): NewInput[] =>
    Array.from({ length: ORDER_PARTITIONS }, (_, partition) => this.next(partition))
}

export function judgeInvoice(output: Output, inputs: readonly Input[]): readonly Input[] | Failure {
  const input = inputs.find(({ key }) => key === output.key)
  const start = `The invoice at ${placeName(output)} has ${contentOf(output)}.`
  const wrong = { ...outputFailureFields(output), reason: 'wrong-output', id: input?.id } as const
  const hint = 'Compare the record with the format in the task.'
  if (input === undefined) {
    return { ...wrong, message: `${start} Expected the ID of an order as its key.`, hint }
  }
  const { quantity, price } = JSON.parse(String(input.value)) as { quantity: number; price: number }
  const expected = { order: input.id, total: quantity * price }
  const { order, total } = fieldsOf(output)
  if (order === expected.order && total === expected.total) return [input]
  return { ...wrong, message: `${start} Expected the value ${JSON.stringify(expected)}.`, hint }
}

/** Describes an order with two invoices. */
export function duplicate(input: Input, cause: string, hint: string): Failure {
  const [first, second] = input.results.map(
    (output) => `by instance ${output.instance.number} (${placeName(output)})`,
  )
  const message = `${describeInput(input)} was invoiced twice: ${first} and ${second}. ${cause}`
  return { ...inputFailureFields(input), reason: 'duplicated', message: message.trim(), hint }
}
