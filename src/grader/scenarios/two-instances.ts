// Exercise 4. One instance joins, one stops cleanly in the middle of a batch, and one is killed.
// Rebalances begin only while no order is in flight, because even a correct program may otherwise
// have a commit rejected and repeat an order.
import { listenerOf } from '../check-broker.ts'
import { CheckFailure } from '../failure.ts'
import type { Instance } from '../instance.ts'
import { Pipeline } from '../pipeline.ts'
import type { Trial } from '../trial.ts'
import { duplicate, INVOICING, ORDER_PARTITIONS, Orders } from './orders.ts'

const { group, topic } = INVOICING
/** How long the instance that is asked to stop must wait for its last acknowledgement. */
const LAST_WRITE_MS = 1000

export async function twoInstances(trial: Trial): Promise<void> {
  const pipeline = new Pipeline(trial, { ...INVOICING, needsMembership: true })
  const orders = new Orders()
  await pipeline.feed(orders.backlog())
  const first = await pipeline.startReading()
  await pipeline.feed(orders.wave())
  await pipeline.untilProcessed()
  const second = await trial.start()
  await untilShared(trial, first, second)

  await stopDuringOrder(trial, pipeline, first, orders)
  // The second instance finishes what the first has left of its batch.
  await pipeline.feed(orders.wave())
  await pipeline.untilProcessed()
  const third = await trial.start()
  await untilShared(trial, second, third)
  await pipeline.feed(orders.wave())
  await pipeline.untilProcessed()

  await pipeline.killWhileWriting(second, orders.batch(partitionsOf(trial, second)[0]!))
  await pipeline.feed(orders.wave())
  await pipeline.untilProcessed()
  await pipeline.untilCommitted()
}

async function stopDuringOrder(
  trial: Trial,
  pipeline: Pipeline,
  instance: Instance,
  orders: Orders,
): Promise<void> {
  const batch = orders.batch(partitionsOf(trial, instance)[0]!)
  const isStopping = (): boolean => instance.state === 'stopping'
  trial.treat = ({ sent }, sender) => {
    const order = batch.find(({ key }) => sent.some((record) => record.key === key))
    if (sender !== instance || isStopping() || order === undefined) return
    trial.announce(`Samsa closed the input of instance 1 while it was invoicing ${order.id}`)
    instance.closeInput()
    return { acknowledgeAfterMs: LAST_WRITE_MS }
  }
  const inputs = await pipeline.feed(batch)
  await pipeline.untilProcessed(isStopping)
  trial.treat = undefined
  // Another instance has invoiced the order if the group has rebalanced once more.
  if (!isStopping()) instance.closeInput()
  await trial.exitOf(
    instance,
    'The end of standard input is the request to stop. Watch for it while you keep polling, ' +
      'for example in a thread, and close everything that keeps the process alive.',
  )
  if (!trial.sessions.hasLeft(instance, group)) {
    throw new CheckFailure({
      reason: 'did-not-leave',
      message:
        `${instance.name} exited without leaving the group ${group}. Nobody reads its partitions ` +
        'until its session expires, which takes up to 45 seconds by default.',
      hint: 'How does the broker learn that a consumer is gone for good, and not just slow?',
    })
  }
  const cause = `${instance.name} stopped cleanly, but did not commit the order.`
  const hint = 'The next owner of a partition starts at its committed offset. What is it at exit?'
  pipeline.onResult = (input) => {
    if (
      !inputs.includes(input) ||
      input.results.length < 2 ||
      input.results[0]!.instance !== instance
    )
      return
    if (input.results[1]!.instance !== instance) trial.fail(duplicate(input, cause, hint))
  }
}

/** Resolves when each partition is assigned to one of the instances, and each has some. */
async function untilShared(trial: Trial, one: Instance, other: Instance): Promise<void> {
  const shares = (): (readonly number[])[] => [one, other].map((it) => partitionsOf(trial, it))
  const isShared = (): boolean => {
    if ([one, other].some((it) => trial.sessions.isRebalancing(it))) return false
    const all = shares().flat()
    const isWhole = all.length === ORDER_PARTITIONS && new Set(all).size === ORDER_PARTITIONS
    return isWhole && shares().every((share) => share.length > 0)
  }
  await trial.until(isShared, {
    what: `instances ${one.number} and ${other.number} to share the partitions of ${topic}`,
    hang: (message) => ({
      reason: 'hung',
      message,
      hint:
        'A rebalance needs every member, so keep polling. Run one consumer in each instance, and ' +
        'do not set group.instance.id.',
    }),
  })
  const [its, others] = shares().map((share) => share.join(' and '))
  trial.announce(`${one.name} has partitions ${its}, and instance ${other.number} has ${others}`)
}

function partitionsOf(trial: Trial, instance: Instance): readonly number[] {
  // A member that was removed from the group stays known while its connection is open.
  const [latest] = trial.broker.started.instruments.traffic.members
    .inGroup(group)
    .filter(({ connection }) => connection.listenerName === listenerOf(instance.number))
    .sort((one, other) => other.since - one.since)
  const assigned = latest?.partitions?.filter((one) => one.topic === topic) ?? []
  const numbers = trial.sessions.taskPartitionsOf(instance) ?? assigned.map((one) => one.partition)
  return numbers.toSorted((one, other) => one - other)
}
