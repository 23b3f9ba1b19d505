import { equal, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { describe, it } from 'node:test'

const send = (topic) => Number(execFileSync(process.execPath, [process.env.SEND, topic]))

void describe('shop', () => {
  void it('passes', () => ok(send('passes') >= 0))
  void it('changes (once)', () => equal(send('changed'), 0, 'wrong offset'))
  void it('breaks', () => ok(['first'][send('broken')].length))
})
