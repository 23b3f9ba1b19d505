// package.json is the only source of the version. The build inlines it into the bundles.
import manifest from '../package.json' with { type: 'json' }

export const VERSION: string = manifest.version

/** How Samsa's clients and nodes identify themselves in ApiVersions requests. */
export const CLIENT_SOFTWARE = { clientSoftwareName: 'samsa', clientSoftwareVersion: VERSION }
