// The name and version of this package, for --version and the startup banner.
import { VERSION } from '../../../base/version.ts'

export function version(): string {
  return VERSION
}

export function nameAndVersion(): string {
  return `Samsa ${version()}`
}
