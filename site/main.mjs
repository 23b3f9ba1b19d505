// `npm run docs`: builds the documentation site and serves it. This file also runs in a fresh
// clone, so it loads the build only after it has installed the dependencies.
import { spawnSync } from 'node:child_process'
import { copyFileSync, existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { OUTPUT, ROOT, SITE } from './paths.mjs'
import { serve } from './serve.mjs'

const HELP = `Usage: npm run docs -- [OPTIONS]

Build the documentation site in site/dist, and serve it on 127.0.0.1.

  --base PATH   Build for this path prefix, such as /samsa/ (default: /)
  --port N      Listen on this port, or on a free one with 0 (default: 4173)
  --build-only  Exit after the build
  --serve-only  Serve the last build`

try {
  await main()
} catch (error) {
  console.error(`docs: ${error instanceof Error ? error.message : String(error)}`)
  process.exitCode = 1
}

async function main() {
  const { values } = parseArgs({
    options: {
      base: { type: 'string' },
      port: { type: 'string', default: '4173' },
      'build-only': { type: 'boolean' },
      'serve-only': { type: 'boolean' },
      help: { type: 'boolean', short: 'h' },
    },
  })
  if (values.help) return console.log(HELP)
  const base = path.posix.join('/', values.base ?? '', '/')
  if (!/^[\w./~-]+$/.test(base)) {
    throw new Error(`Invalid value '${values.base}' for --base: expected a path such as /samsa/`)
  }
  if (!/^\d+$/.test(values.port) || Number(values.port) > 65_535) {
    throw new Error(`Invalid value '${values.port}' for --port: expected 0 to 65535`)
  }
  if (values['build-only'] && values['serve-only']) {
    throw new Error('Use either --build-only or --serve-only')
  }
  if (values['serve-only'] && values.base !== undefined) {
    throw new Error('--base needs a new build. Remove --base or --serve-only.')
  }
  if (!values['serve-only']) {
    prepare()
    const { buildSite } = await import('./build.mjs')
    await buildSite(base, report)
    report(`the site is in ${OUTPUT}`)
  }
  if (!values['build-only']) report(`serving ${await serve(Number(values.port))} (Ctrl+C stops)`)
}

/** Installs missing dependencies, and builds Samsa, which provides the lab and the API's types. */
function prepare() {
  if (!existsSync(path.join(ROOT, 'node_modules'))) install(ROOT, "Samsa's dependencies")
  run([path.join(ROOT, 'scripts', 'build.mjs'), '--if-changed'], ROOT)
  const lock = path.join(SITE, 'package-lock.json')
  const installed = path.join(SITE, 'node_modules', '.installed-lock.json')
  if (existsSync(installed) && readFileSync(installed).equals(readFileSync(lock))) return
  install(SITE, 'VitePress and TypeDoc')
  copyFileSync(lock, installed)
}

/**
 * @param {string} folder
 * @param {string} what
 */
function install(folder, what) {
  // On Windows, the command `npm` needs a shell, but npm's script does not.
  const npm = process.env.npm_execpath
  if (npm === undefined) throw new Error(`Cannot find npm to install ${what}. Use npm run docs.`)
  report(`installing ${what}`)
  run([npm, 'ci', '--include=dev', '--prefer-offline', '--no-audit', '--no-fund'], folder)
}

/**
 * @param {string[]} args
 * @param {string} cwd
 */
function run(args, cwd) {
  const { status } = spawnSync(process.execPath, args, { cwd, stdio: 'inherit' })
  if (status !== 0) throw new Error(`Command failed in ${cwd}: node ${args.join(' ')}`)
}

/** @param {string} message */
function report(message) {
  console.log(`docs: ${message}`)
}
