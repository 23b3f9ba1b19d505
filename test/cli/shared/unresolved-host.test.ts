import { expect, test } from 'vitest'
import { toStartFailure } from '../../../src/cli/shared/connection.ts'
import { ClientError } from '../../../src/client/index.ts'

test.each(['ENOTFOUND', 'EAI_AGAIN'])('reports a host name that fails with %s', (code) => {
  const error = new ClientError('NO_BROKER', `No broker is reachable (getaddrinfo ${code} kafak)`)
  expect(toStartFailure(error, [{ host: 'kafak', port: 9092 }])).toHaveProperty(
    'message',
    'No broker is responding at kafak:9092. The host name could not be resolved. ' +
      'Check its spelling and your network connection.',
  )
})
