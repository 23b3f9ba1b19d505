// Warns about the keys of a --command-config file that have no effect.
import { LIBRDKAFKA_KEYS, isSecurityKey } from '../../security/client-keys.ts'
import type { CommandContext } from './context.ts'
import { notice } from './notice.ts'

/** Other text may be part of a secret, on a line whose predecessor lacks its backslash. */
const KEY_NAME =
  /^([a-z][a-z\d]*([._-][a-z][a-z\d]*)+|[A-Z]+(_[A-Z]+)+|acks?|retries|debug|username|password)$/

/** `isUsed` accepts the keys that the command reads in addition to those for TLS and SASL. */
export function warnOfIgnoredKeys(
  context: CommandContext,
  path: string,
  names: readonly string[],
  isUsed: (name: string) => boolean,
): void {
  const warn = (text: string): void => context.error(notice(`${path}: ${text}`))
  const foreign = names.filter((name) => LIBRDKAFKA_KEYS.has(name))
  const missing = new Set(
    foreign.map((name) => LIBRDKAFKA_KEYS.get(name)!).filter((key) => !names.includes(key)),
  )
  if (missing.size > 0) {
    warn(
      `Ignoring librdkafka's ${foreign.join(', ')}. Set the Java client's ${[...missing].join(', ')} instead.`,
    )
  }
  // default-cluster.ts checks bootstrap.servers.
  const others = names.filter(
    (name) =>
      name !== 'bootstrap.servers' &&
      !foreign.includes(name) &&
      !isSecurityKey(name) &&
      !isUsed(name),
  )
  const shown = new Set(
    others.map((name) =>
      KEY_NAME.test(name)
        ? name
        : path.startsWith('--')
          ? 'an unknown key'
          : 'lines without a valid key',
    ),
  )
  if (shown.size > 0) warn(`Ignoring ${[...shown].join(', ')}, which this command does not use.`)
}
