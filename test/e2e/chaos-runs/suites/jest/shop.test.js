const { execFileSync } = require('node:child_process')

const send = (topic) => Number(execFileSync(process.execPath, [process.env.SEND, topic]))

describe('shop', () => {
  it('passes', () => expect(send('passes')).toBeGreaterThanOrEqual(0))
  it('changes (once)', () => expect(send('changed')).toBe(0))
  it('breaks', () => expect(['first'][send('broken')].length).toBe(5))
})
