// Tests which Node binaries a release accepts, with minimal executables of the three formats.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { inspectExecutable } from '../../scripts/release/executable.ts'
import { checkNodeBinary, selectNodeBinary } from '../../scripts/release/node-binary.ts'
import { fullTest } from '../support/full-test.ts'

const folder = mkdtempSync(path.join(tmpdir(), 'samsa-node-'))
writeFileSync(path.join(folder, 'LICENSE'), 'Node.js is licensed for use as follows')
afterAll(() => rmSync(folder, { recursive: true, force: true }))

/** Returns 1 KB with 32-bit integers and strings at the given positions. */
function layout(fields: [number, number | string][]) {
  const file = Buffer.alloc(1024)
  for (const [at, value] of fields) {
    if (typeof value === 'string') file.write(value, at, 'latin1')
    else file.writeUInt32LE(value, at)
  }
  return file
}

// oxfmt-ignore
const elf = (library) => layout([
  [0, '\x7fELF\x02\x01'], [18, 183], [32, 64], [54, 56], [56, 2],
  [64, 1], [80, 0x4000], [96, 1024], // PT_LOAD
  [120, 2], [128, 200], [152, 48], // PT_DYNAMIC
  [200, 1], [208, 23], [216, 5], [224, 0x4000 + 300], [232, 10], [240, 100],
  [300, `\0GLIBC_2.28\0GLIBC_2.17\0${library}`],
])

// oxfmt-ignore
const machO = (library) => layout([
  [0, 0xfeedfacf], [4, 0x0100000c], [16, 2],
  [32, 0x32], [36, 24], [44, 0x000d0500], // LC_BUILD_VERSION
  [56, 0xc], [60, 100], [64, 24], [80, library], // LC_LOAD_DYLIB
])

// oxfmt-ignore
const pe = (library) => layout([
  [0, 'MZ'], [0x3c, 64], [64, 'PE'], [68, 0x8664], [70, 1], [84, 240], [208, 0x1000],
  [340, 0x1000], [344, 512], [348, 512], // the only section
  [524, 0x1000 + 100], [612, library],
])

function check(executable, target, version = '26.1.0', more = {}) {
  const file = path.join(folder, 'node')
  const url = version && `https://nodejs.org/download/release/v${version}/`
  writeFileSync(file, Buffer.concat([executable, Buffer.from(url)]))
  return checkNodeBinary({ path: file, target, licensePath: undefined, engine: '>=26', ...more })
}

const FORMATS = [
  ['linux-arm64', elf, 'libc.so.6', 'libuv.so.1', 'manylinux_2_28_aarch64'],
  ['darwin-arm64', machO, '/usr/lib/libc++.1.dylib', '@rpath/libnode.dylib', 'macosx_14_0_arm64'],
  ['win32-x64', pe, 'KERNEL32.dll', 'VCRUNTIME140.dll', 'win_amd64'],
] as const

test.each(FORMATS)(
  'accepts only system libraries for %s',
  (target, build, system, other, wheelTag) => {
    expect(check(build(system), target)).toMatchObject({ target, wheelTag, version: '26.1.0' })
    expect(() => check(build(other), target)).toThrow(`not part of the system: ${other}.`)
    expect(() => check(build(system).subarray(0, 70), target, '')).toThrow('not an x64 or arm64')
  },
)

test('accepts libatomic, which the official Linux builds need', () => {
  expect(check(elf('libatomic.so.1'), 'linux-arm64').wheelTag).toBe('manylinux_2_28_aarch64')
})

test('rejects another target, an old Node, another program and a missing licence', () => {
  const binary = elf('libc.so.6')
  expect(() => check(binary, 'linux-x64')).toThrow('built for linux-arm64, but the target is')
  expect(() => check(binary, 'linux')).toThrow('Unknown target linux: expected one of linux-x64')
  expect(() => check(binary, 'linux-arm64', '25.9.0')).toThrow('Samsa needs Node >=26')
  expect(() => check(binary, 'linux-arm64', '')).toThrow('not a release build of Node')
  expect(() => check(binary, 'linux-arm64', '26.0.0', { licensePath: 'nope' })).toThrow(
    "expected Node's LICENSE file",
  )
})

test.each([
  ['darwin', 'a universal binary', layout([[0, '\xca\xfe\xba\xbe']])],
  ['darwin', '@rpath/libnode.dylib', machO('@rpath/libnode.dylib')],
  ['linux', 'libnode.so.147', elf('libnode.so.147')],
] as const)(
  'on %s, %s fails a release only after an explicit choice',
  (platform, reason, bytes) => {
    const warn = vi.spyOn(console, 'error').mockReturnValue()
    onTestFinished(() => warn.mockRestore())
    const execPath = path.join(folder, 'node')
    writeFileSync(execPath, bytes)
    const select = (chosen) =>
      selectNodeBinary(chosen, '>=26', { execPath, platform, arch: 'arm64' })
    expect(select({})).toBeUndefined()
    expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining(reason))
    expect(() => select({ node: execPath })).toThrow(reason)
    expect(() => select({ target: `${platform}-arm64` })).toThrow(reason)
  },
)

fullTest('recognizes the Node that runs the tests', () => {
  const { platform, arch, execPath } = process
  const found = inspectExecutable(readFileSync(execPath))
  // A universal binary of macOS holds several executables, and a release does not accept it.
  if (platform !== 'darwin' || found) expect(found).toMatchObject({ platform, arch })
})
