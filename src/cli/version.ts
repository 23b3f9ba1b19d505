// Name and version of this package, for --version and the start message.
import { VERSION } from '../../base/version.ts'

export function version(): string {
  return VERSION
}

export function nameAndVersion(): string {
  return `Samsa ${version()}`
}
