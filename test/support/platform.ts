// Skips a test on operating systems that lack a feature it needs, and reports the reason.
// `TEST_PLATFORM=win32 npx vitest run FILE --reporter=verbose` shows what another system would skip.
import type { TestContext } from 'vitest'

const isLinux = (platform: string): boolean => platform === 'linux'
const isPosix = (platform: string): boolean => platform !== 'win32'

const FEATURES = {
  '/proc': { isOn: isLinux, reason: "needs Linux's /proc" },
  '/dev/full': { isOn: isLinux, reason: "needs Linux's /dev/full" },
  'container tools': { isOn: isLinux, reason: "needs the image's bash and GNU tools" },
  'native module': { isOn: isLinux, reason: 'needs the native module, which is built for Linux' },
  shell: { isOn: isPosix, reason: 'needs a POSIX shell' },
  signals: { isOn: isPosix, reason: 'needs POSIX signals' },
  'file modes': { isOn: isPosix, reason: 'needs POSIX file modes' },
  'file locks': { isOn: isPosix, reason: 'needs flock or O_EXLOCK' },
  'Unix sockets': { isOn: isPosix, reason: 'needs Unix domain sockets' },
  'POSIX paths': { isOn: isPosix, reason: 'needs paths without backslashes' },
}

export type Feature = keyof typeof FEATURES

/** Call it first in a test, or in `beforeEach` for a whole file. It never skips on Linux. */
export function skipWithout(
  context: Pick<TestContext, 'skip'>,
  feature: Feature,
  platform: string = process.env['TEST_PLATFORM'] ?? process.platform,
): void {
  const { isOn, reason } = FEATURES[feature]
  if (!isOn(platform)) context.skip(reason)
}
