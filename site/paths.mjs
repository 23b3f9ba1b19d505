// The folders that the site's build reads and writes.
import path from 'node:path'
import { fileURLToPath } from 'node:url'

/**
 * @typedef {object} Manifest
 * @property {string} base
 * @property {Record<string, string>} routes
 * @property {Record<string, string>} origins
 * @property {import('vitepress').DefaultTheme.Sidebar} sidebar
 */

export const SITE = path.dirname(fileURLToPath(import.meta.url))
export const ROOT = path.dirname(SITE)
/** The input of VitePress, which every build recreates. */
export const GENERATED = path.join(SITE, 'generated')
/** Files that VitePress copies unchanged. */
export const PUBLIC = path.join(GENERATED, 'public')
/** Passes the path prefix, the navigation and the link targets to VitePress's configuration. */
export const MANIFEST = path.join(GENERATED, 'manifest.json')
export const OUTPUT = path.join(SITE, 'dist')
