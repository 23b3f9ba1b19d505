import { spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { errors } from '../../../protocol/errors.ts'
import { ClientError, isRetriableError, KafkaError } from '../../../src/client/index.ts'
import { PeerError } from '../../../src/net/peer.ts'
import { LoginRejected } from '../../../src/net/session.ts'
import { LOAD_SOURCE } from '../../support/source-process.ts'
import { fullTest } from '../../support/full-test.ts'

test('losing the only broker during coordinator lookup is retriable', () => {
  expect(isRetriableError(new PeerError('CONNECTION_LOST', 'why'))).toBe(true)
  expect(isRetriableError(new ClientError('NO_BROKER', 'why'))).toBe(true)
  expect(isRetriableError(new KafkaError(errors.COORDINATOR_NOT_AVAILABLE, 'why'))).toBe(true)
})

test('authentication, authorization and unknown errors are not retriable', () => {
  expect(isRetriableError(new PeerError('CONNECT_FAILED', 'why', new LoginRejected('why')))).toBe(
    false,
  )
  expect(isRetriableError(new KafkaError(errors.GROUP_AUTHORIZATION_FAILED, 'why'))).toBe(false)
  expect(isRetriableError(new Error('why'))).toBe(false)
})

fullTest('a pending retry keeps a process without connections alive', () => {
  const program = `
    import { systemClock } from './base/clock.ts'
    import { PeerError } from './src/net/peer.ts'
    import { retryOnRetriableError } from './src/addons/streams/runtime/failures.ts'
    const clock = systemClock()
    let tries = 0
    const work = async () => {
      if (++tries < 3) throw new PeerError('gone')
      return tries
    }
    retryOnRetriableError(clock, work, { initialMs: 1 }).then((all) => console.log('tries', all))
  `
  const words = [LOAD_SOURCE, '--input-type=module', '--eval', program]
  const { stdout, stderr } = spawnSync(process.execPath, words, { encoding: 'utf8' })
  expect([stdout, stderr]).toEqual(['tries 3\n', ''])
})
