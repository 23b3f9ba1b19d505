// Checks that the group page reports unknown lag, and that a reset reports the partitions it skips.
import assert from 'node:assert/strict'
import { call, type Check, commit, create, numbered, send } from './scene.ts'

export const GROUP_CHECKS: Readonly<Record<string, Check>> = {
  'groups: a partition without an offset is named, in the lag and in a reset': async (
    visitor,
    scene,
  ) => {
    await create(scene.kafka, 'half', 2)
    await send(scene.kafka, 'half', numbered(2, 100))
    await commit(scene.kafka, 'half', 'half', { 0: 90 })
    const { page } = visitor
    await visitor.open('/groups?group=half')
    assert.match(
      (await page.locator('.figures').textContent())!,
      /excluding 1 partition with unknown lag/,
    )
    await visitor.button('Reset offsets')
    await page.getByLabel('Reset to').selectOption('shift')
    await page.getByLabel('Offsets to shift by (a negative number moves back)').fill('-20')
    await page.getByText('Partition 1 is skipped: the group has no committed offset').waitFor()
    await visitor.button('Reset 1 partition of half')
    await page.getByRole('dialog').waitFor({ state: 'detached' })
    const { offsets } = await call(scene, 'group', { group: 'half' })
    assert.deepEqual(
      offsets.map(({ committed }) => committed),
      [70, null],
    )
    await call(scene, 'emptyTopic', { topic: 'half' })
    await page.getByText('30 deleted before being read').waitFor()
    assert.match((await page.locator('.figures').textContent())!, /^0 /)
  },
}
