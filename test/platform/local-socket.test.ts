import path from 'node:path'
import { expect, test } from 'vitest'
import { localSocket } from '../../src/platform/local-socket.ts'

function onWindows(workingDirectory: string, directory: string) {
  const resolve = (name: string): string => path.win32.resolve(workingDirectory, name)
  return localSocket('win32', directory, 'control.sock', resolve)
}

test('uses a named pipe on Windows, regardless of the path length', () => {
  expect(onWindows('C:\\p', 'x'.repeat(200))).toEqual({
    address: expect.stringMatching(/^\\\\\.\\pipe\\samsa-[\da-f]{32}$/),
    isFile: false,
  })
})

test('equivalent paths share a pipe, and different directories do not', () => {
  const pipe = onWindows('C:\\p', './cluster')
  expect(onWindows('D:\\', 'c:/P/Cluster/')).toEqual(pipe)
  expect(onWindows('C:\\q', './cluster')).not.toEqual(pipe)
})

test('uses a socket file in the directory on other platforms', () => {
  expect(localSocket('darwin', 'cluster', 'control.sock')).toEqual({
    address: 'cluster/control.sock',
    isFile: true,
  })
  expect(() => localSocket('darwin', 'x'.repeat(100), 'control.sock')).toThrow(
    'too long for a Unix domain socket',
  )
})
