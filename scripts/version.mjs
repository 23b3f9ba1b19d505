// Keeps the rest of package.json out of the bundles that import it through base/version.ts.
import { readFileSync } from 'node:fs'
import path from 'node:path'

/** @type {import('esbuild').Plugin} */
export const versionOnly = {
  name: 'version-only',
  setup(build) {
    build.onLoad({ filter: /package\.json$/ }, ({ path: file }) => {
      if (file !== path.resolve('package.json')) return undefined
      const { version } = JSON.parse(readFileSync(file, 'utf8'))
      return { contents: JSON.stringify({ version }), loader: 'json' }
    })
  },
}
