import { win32 } from 'node:path'
import { describe, expect, test } from 'vitest'
import {
  absolutePath,
  endsWithPath,
  isInside,
  isSamePath,
  join,
  nameOf,
  parentOf,
  plainPath,
  withoutTrailingSeparators,
} from '../../../storage/fs/path.ts'

describe('Windows paths', () => {
  test.each([
    '.\\tmp\\kafka',
    'tmp\\kafka\\',
    'C:\\data\\__cluster_metadata-0\\00000000000000000000.log',
    'C:\\data/orders-0',
    'C:/data\\orders-0',
    'C:\\data',
    'C:data',
    '\\data',
    '\\\\server\\share\\data',
    '\\\\?\\C:\\data',
    'data',
  ])('splits %s as node:path does', (path) => {
    expect(parentOf(path, 'win32')).toBe(win32.dirname(path))
    expect(nameOf(path, 'win32')).toBe(win32.basename(path))
  })

  test.each(['C:\\', 'C:/', 'C:', '\\', '\\\\server\\share\\', '\\\\server\\share', '\\\\?\\C:\\'])(
    'the root %s is its own parent and keeps its separator',
    (root) => {
      expect(parentOf(root, 'win32')).toBe(root)
      expect(withoutTrailingSeparators(root, 'win32')).toBe(root)
    },
  )

  test.each([
    ['C:\\data', 'C:\\data\\a'],
    ['C:\\data\\', 'C:\\data\\a'],
    ['C:\\', 'C:\\a'],
    ['C:', 'C:a'],
    ['./data', './data/a'],
  ])('joins a name to %s with the separator that it uses', (directory, expected) => {
    expect(join(directory, 'a', 'win32')).toBe(expected)
  })

  test.each([
    './samsa-data',
    '.\\tmp\\\\kafka\\',
    'D:/data',
    '\\data',
    '/data',
    'c:data',
    '\\\\server\\share\\data',
  ])('makes %s absolute as node:path does', (path) => {
    expect(absolutePath(path, 'c:\\project', 'win32')).toBe(win32.resolve('c:\\project', path))
  })

  test('compares without regard to case and separator', () => {
    expect(isSamePath('C:\\Data\\kafka\\', 'c:/data/./KAFKA', 'win32')).toBe(true)
    expect(isSamePath('C:\\data', 'D:\\data', 'win32')).toBe(false)
    expect(isSamePath('C:\\data', 'C:data', 'win32')).toBe(false)
    expect(isSamePath('\\\\server\\share', '//SERVER/share/', 'win32')).toBe(true)
    expect(isSamePath('\\\\server\\share', '\\server\\share', 'win32')).toBe(false)
    expect(isInside('C:\\Data\\kafka', 'c:/data', 'win32')).toBe(true)
    expect(isInside('C:\\data', 'C:\\', 'win32')).toBe(true)
    expect(isInside('C:\\data2', 'C:\\data', 'win32')).toBe(false)
    expect(isInside('C:\\DATA\\', 'C:\\data', 'win32')).toBe(false)
    expect(endsWithPath('C:\\project\\Disk1', './disk1', 'win32')).toBe(true)
    expect(endsWithPath('C:\\project\\mydisk1', 'disk1', 'win32')).toBe(false)
  })
})

describe.each(['linux', 'darwin'] as const)('paths on %s', (platform) => {
  test('treats a backslash and a colon as parts of a name', () => {
    expect(nameOf('/data/a\\b', platform)).toBe('a\\b')
    expect(parentOf('C:\\data', platform)).toBe('.')
    expect(join('a\\', 'b', platform)).toBe('a\\/b')
    expect(absolutePath('c:data', '/project', platform)).toBe('/project/c:data')
  })

  test('splits at the last slash', () => {
    expect(parentOf('/data/a', platform)).toBe('/data')
    expect(parentOf('/data/a/', platform)).toBe('/data')
    expect(parentOf('/data', platform)).toBe('/')
    expect(parentOf('/', platform)).toBe('/')
    expect(parentOf('.', platform)).toBe('.')
  })

  test('ignores redundant separators, but not case', () => {
    expect(plainPath('//data/./a//', platform)).toBe('/data/a')
    expect(plainPath('./', platform)).toBe('.')
    expect(isSamePath('./data/', 'data', platform)).toBe(true)
    expect(isSamePath('Data', 'data', platform)).toBe(false)
    expect(isInside('/data', '/', platform)).toBe(true)
  })
})
