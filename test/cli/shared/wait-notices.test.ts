import { expect, test } from 'vitest'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { waitNotices } from '../../../src/cli/shared/wait-notices.ts'

test('concurrent requests report a wait once, and a later outage is reported again', () => {
  const clock = new VirtualClock()
  const lines: string[] = []
  const { onOutage, onSilence } = waitNotices({ clock, error: (text) => void lines.push(text) })
  for (const delayMs of [4, 120_000, 0]) {
    onOutage(new Error('No leader.'))
    onSilence('No response')
    clock.advance(delayMs)
  }
  const once = ['samsa: No leader; retrying\n', 'samsa: No response; still waiting\n']
  expect(lines).toEqual([...once, ...once])
})
