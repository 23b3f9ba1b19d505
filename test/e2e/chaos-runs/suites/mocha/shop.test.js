const { equal, ok } = require('node:assert/strict')
const { execFileSync } = require('node:child_process')

const send = (topic) => Number(execFileSync(process.execPath, [process.env.SEND, topic]))

describe('shop', () => {
  it('passes', () => ok(send('passes') >= 0))
  it('changes (once)', () => equal(send('changed'), 0, 'wrong offset'))
  it('breaks', () => ok(['first'][send('broken')].length))
})
