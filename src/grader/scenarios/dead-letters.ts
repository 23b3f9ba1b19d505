// Exercise 3. Some orders are invalid, and some only look so. The program is killed while a dead
// letter is on its way, and again while an invoice is.
import { type Failure, placeName } from '../failure.ts'
import { contentOf, fieldsOf, type Output } from '../ledger.ts'
import {
  inputFailureFields,
  outputFailureFields,
  describeInput,
  type Input,
  type NewInput,
} from '../input.ts'
import { Pipeline } from '../pipeline.ts'
import type { Trial } from '../trial.ts'
import { INVOICING, judgeInvoice, ORDER_PARTITIONS, Orders } from './orders.ts'

export const DEAD_LETTER_TOPIC = 'orders-dlt'

/** Says what is wrong with each invalid order, by its ID. */
type Defects = ReadonlyMap<string, string>

type InvalidValue = readonly [defect: string, create: (id: string) => Buffer | null]

const NUMERIC_ID = 7
const TRUNCATED: InvalidValue = ['is not valid JSON', (id) => Buffer.from(`{"id":"${id}","quanti`)]

const INVALID_VALUES: readonly InvalidValue[] = [
  TRUNCATED,
  ['has no price', (id) => json({ id, quantity: 2 })],
  ['is not UTF-8 text', () => Buffer.from([0, 0xff, 0xfe, 0x80, 0x2a])],
  // Python and JavaScript multiply the next three without an exception.
  ['has a quantity that is not an integer', (id) => json({ id, quantity: 'two', price: 3 })],
  ['has a price that is a string', (id) => json({ id, quantity: 2, price: '3' })],
  ['has a price with a fraction', (id) => json({ id, quantity: 2, price: 3.5 })],
  // In Python, a boolean is an instance of int.
  ['has the quantity true', (id) => json({ id, quantity: true, price: 3 })],
  ['has an id that is not a string', () => json({ id: NUMERIC_ID, quantity: 2, price: 3 })],
  ['is the JSON value null', () => json(null)],
  ['is a JSON array', () => json([])],
  ['is null (a tombstone)', () => null],
]

/** Valid fields that a test for a missing or implausible value can reject. */
const UNUSUAL_FIELDS = [{ price: 0 }, { quantity: 0 }, { price: -20 }]

export async function deadLetters(trial: Trial): Promise<void> {
  const defects = new Map<string, string>()
  const pipeline = new Pipeline(trial, {
    ...INVOICING,
    resultName: ({ id }) => (defects.has(id) ? 'dead letter' : 'invoice'),
    judge: (output, inputs) => judge(output, inputs, defects),
    stuckHint: ({ id }) =>
      defects.has(id)
        ? `The value of ${id} ${defects.get(id)}. No retry or restart will change that. What ` +
          'has to happen so that the orders after it get their turn?'
        : undefined,
  })
  const orders = new Orders()
  const invalid = (partition: number, [defect, value]: InvalidValue): NewInput => {
    const order = orders.next(partition)
    defects.set(order.id, defect)
    return { ...order, value: value(order.id) }
  }
  await pipeline.feed(orders.backlog())
  let instance = await pipeline.settle(await pipeline.startReading(), orders.wave)
  // One at a time, so that a failure names the record that caused it.
  for (const [i, value] of INVALID_VALUES.entries()) {
    const record = invalid(i % ORDER_PARTITIONS, value)
    trial.announce(`Samsa sent ${record.id}, whose value ${defects.get(record.id)}`)
    // An error must not make the program drop the rest of its batch.
    await pipeline.feed([record, orders.next(record.partition)])
    instance = await pipeline.settle(instance, () => [orders.next(record.partition)])
  }
  instance = await pipeline.settle(instance, () =>
    UNUSUAL_FIELDS.map((fields) => orders.next(0, fields)),
  )
  await pipeline.killWhileWriting(instance, [...orders.batch(3), invalid(3, TRUNCATED)])
  instance = await pipeline.settle(await trial.start(), orders.wave)
  await pipeline.killWhileWriting(instance, orders.batch(1))
  await pipeline.settle(await trial.start(), orders.wave)
  await pipeline.untilCommitted()
}

function json(value: unknown): Buffer {
  return Buffer.from(JSON.stringify(value))
}

function judge(
  output: Output,
  inputs: readonly Input[],
  defects: Defects,
): readonly Input[] | Failure {
  const input = inputs.find(({ key }) => key === output.key)
  const defect = input && defects.get(input.id)
  if (output.topic === DEAD_LETTER_TOPIC) {
    const problem = problemOf(output, input, defect)
    if (problem === undefined) return [input!]
    return {
      ...outputFailureFields(output),
      id: input?.id,
      reason: 'wrong-output',
      message: `The dead letter at ${placeName(output)} has ${contentOf(output)}. ${problem}`,
      hint:
        input !== undefined && defect === undefined
          ? 'Compare your validation with the task. Zero and negative numbers are integers too.'
          : 'Someone will inspect and replay the dead letters, so they need the original bytes and ' +
            'the reason. Decoding bytes as text can change them.',
    }
  }
  if (output.topic !== 'invoices') return []
  if (input === undefined && String(fieldsOf(output)['order']) === String(NUMERIC_ID)) {
    // The program has taken the invoice's key from the invalid id.
    const source = inputs.find(({ value }) => value?.includes(`"id":${NUMERIC_ID},`))
    if (source !== undefined) return invoicedAnyway(source, defects.get(source.id)!, output)
  }
  if (input === undefined || defect === undefined) return judgeInvoice(output, inputs)
  return invoicedAnyway(input, defect, output)
}

function invoicedAnyway(input: Input, defect: string, output: Output): Failure {
  return {
    ...inputFailureFields(input),
    reason: 'wrong-output',
    message: `${describeInput(input)} ${defect}, but it got an invoice with ${contentOf(output)}.`,
    hint: 'Valid JSON is not always a valid order.',
  }
}

function problemOf(output: Output, input?: Input, defect?: string): string | undefined {
  if (input === undefined) return 'Expected the key of the invalid record.'
  if (defect === undefined) return `${input.id} is a valid order, so it needs an invoice instead.`
  if (input.value === null) {
    if (output.value !== null) return `Expected a null value, as in ${describeInput(input)}.`
  } else if (output.value?.equals(input.value) !== true) {
    return `Expected exactly the bytes of ${describeInput(input)}, whose value ${defect}.`
  }
  return output.headers.get('error') ? undefined : 'Expected a header named error with some text.'
}
