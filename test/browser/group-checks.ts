// The page of a group says what it does not know, and a reset what it leaves out.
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
    assert.match((await page.locator('.figures').textContent())!, /without 1 partition where/)
    await visitor.button('Reset offsets')
    await page.getByLabel('Go on from').selectOption('shift')
    await page.getByLabel('Records, back with a minus').fill('-20')
    await page.getByText('Partition 1 is left out: the group has no offset there').waitFor()
    await visitor.button('Reset 1 partition of half')
    await page.getByRole('dialog').waitFor({ state: 'detached' })
    const { offsets } = await call(scene, 'group', { group: 'half' })
    assert.deepEqual(
      offsets.map(({ committed }) => committed),
      [70, null],
    )
    await call(scene, 'emptyTopic', { topic: 'half' })
    await page.getByText('30 deleted unread').waitFor()
    assert.match((await page.locator('.figures').textContent())!, /^0 /)
  },
}
