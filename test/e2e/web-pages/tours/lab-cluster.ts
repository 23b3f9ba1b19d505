// Compares the lab's page with its cluster, which a shared link rebuilds in this process.
import assert from 'node:assert/strict'
import type { Page } from 'playwright-core'
import { decodeSharedRun, type SharedRun } from '../../../../src/addons/lab/address.ts'
import type { Setup } from '../../../../src/addons/lab/events.ts'
import { Lab } from '../../../../src/addons/lab/lab.ts'
import { poll } from '../../../support/until.ts'
import { WAIT_MS } from './audit.ts'

const SANDBOX: Setup = { seed: 1, topics: [{ name: 'orders', partitions: 1, replicas: 3 }] }

/** Each drawn record and label, as `NODE/PARTITION/OFFSET TEXT`. */
const DRAWN = `[...document.querySelectorAll('[data-log] .cell :is(button.value, .sign)')].map((one) => {
  const offset = parseInt(one.closest('.cell').querySelector('.offset').textContent)
  return one.closest('[data-log]').dataset.log + '/' + offset + ' ' + one.textContent
}).toSorted()`

export async function share(page: Page): Promise<SharedRun> {
  await page.click('[data-act="share"]')
  return decodeSharedRun(new URLSearchParams(new URL(page.url()).hash.slice(1)).get('run')!)!
}

/**
 * Checks that the paused sandbox draws each record, consumer position and committed offset at the
 * offset that it has in the cluster.
 */
export async function expectOffsetsOfCluster(page: Page): Promise<void> {
  const { acts, lastEvent } = await share(page)
  const lab = await Lab.start(SANDBOX)
  lab.begin()
  for (const act of acts) await lab.repeat(act, () => undefined)
  while (lab.events < lastEvent!) await lab.step()

  const { records, clients, offsets, partitions } = lab.view
  const onLeader = (partition: string) => `${partitions.get(partition)!.leader}/${partition}`
  const expected = [
    ...[...records]
      .filter(([place]) => !place.includes('/__'))
      .map(([place, { value }]) => `${place} ${value}`),
    ...[...clients.values()].flatMap(({ name, reads }) =>
      Object.entries(reads).map(([partition, at]) => `${onLeader(partition)}/${at} ${name}`),
    ),
    ...[...offsets].map(([key, at]) => {
      const [group, partition] = key.split('/')
      return `${onLeader(partition!)}/${at} ${group}`
    }),
  ].toSorted()
  const drawn = await poll(
    WAIT_MS,
    () => page.evaluate<string[]>(DRAWN),
    (texts) => texts.join() === expected.join(),
  )
  assert.deepEqual(drawn, expected)
}
