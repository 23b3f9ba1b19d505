// Tests the address of the Docker API on each operating system.
import { expect, test } from 'vitest'
import { dockerHostIn } from '../../src/docker-api/docker-host.ts'

test('uses a socket file on macOS and Linux', () => {
  expect(dockerHostIn('/tmp/samsa-1', 'darwin')).toMatchObject({
    address: '/tmp/samsa-1/docker.sock',
    variables: { DOCKER_HOST: 'unix:///tmp/samsa-1/docker.sock' },
  })
})

test('uses a named pipe on Windows', () => {
  const { address, variables } = dockerHostIn(String.raw`C:\Temp\samsa-1`, 'win32')
  expect(address).toMatch(/^\\\\\.\\pipe\\samsa-[\da-f]{32}$/)
  expect(variables['DOCKER_HOST']).toBe(`npipe:////./pipe/${address.split('\\').at(-1)}`)
})

test.for([`/${'long'.repeat(25)}`, '/my temp'])('rejects the directory %s', (directory) => {
  expect(() => dockerHostIn(directory, 'darwin')).toThrow('Set TMPDIR')
})
