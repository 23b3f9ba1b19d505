import { expect, test } from 'vitest'
import { repairAdvice } from '../../../src/broker/partition/damage.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { LogDamage, LogFailure } from '../../../storage/segment/log-failure.ts'
import { LogKit } from '../../storage/log/log-kit.ts'

test('the repair advice counts the bytes from the damage to the end of the log', () => {
  const fs = new LogKit().memory
  fs.mkdir('/t-0')
  const sizes = { '00.log': 1000, '10.log': 100, '10.index': 8, '20.log': 5 }
  for (const [name, size] of Object.entries(sizes)) {
    writeFile(fs, `/t-0/${name}`, Buffer.alloc(size))
  }
  const failure = new LogFailure('/t-0', 'open', new LogDamage('/t-0/10.log', 30, 'a wrong CRC'))
  expect(repairAdvice(failure, fs)).toContain('(75 bytes will be lost)')
})
