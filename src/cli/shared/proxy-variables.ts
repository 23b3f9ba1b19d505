// Keeps the command's requests to the schema registry and the control port away from an HTTP proxy,
// which could not reach this machine's loopback address.
//
// If a proxy variable is set, NO_PROXY and no_proxy are extended with localhost,127.0.0.1.
import type { Environment } from '../../config/environment.ts'

const LOOPBACK = ['localhost', '127.0.0.1']

/** Returns nothing without a proxy variable: Python would then ignore the system's proxy. */
export function proxyVariables(environment: Environment): Environment {
  const valueOf = (pattern: RegExp): string | undefined =>
    Object.entries(environment).find(([name, value]) => value && pattern.test(name))?.[1]
  if (valueOf(/^(https?|all)_proxy$/i) === undefined) return {}
  // Clients prefer different spellings, so a new variable must not hide the user's other one.
  const extended = (name: string): string =>
    withLoopback(environment[name] || (valueOf(/^no_proxy$/i) ?? ''))
  return { NO_PROXY: extended('NO_PROXY'), no_proxy: extended('no_proxy') }
}

function withLoopback(list: string): string {
  // Most clients understand the wildcard only if it stands alone.
  if (list.trim() === '*') return list
  const hosts = list.split(',').map((host) => host.trim())
  return [...new Set([...hosts, ...LOOPBACK])].filter((host) => host !== '').join(',')
}
