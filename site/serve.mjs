// Serves the built site on loopback. VitePress's preview server listens on every interface.
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import path from 'node:path'
import { OUTPUT } from './paths.mjs'

/** Holds the path prefix. Only a successful build writes this file. */
export const BASE_FILE = path.join(OUTPUT, 'base.txt')
/** @type {Record<string, string>} */
const TYPES = {
  '.css': 'text/css',
  '.gif': 'image/gif',
  '.html': 'text/html; charset=utf-8',
  '.jpeg': 'image/jpeg',
  '.jpg': 'image/jpeg',
  '.js': 'text/javascript',
  '.json': 'application/json',
  '.pdf': 'application/pdf',
  '.png': 'image/png',
  '.svg': 'image/svg+xml',
  '.txt': 'text/plain; charset=utf-8',
  '.webp': 'image/webp',
  '.woff2': 'font/woff2',
}

/**
 * Starts the server, and resolves with the URL of the home page.
 * @param {number} port
 */
export async function serve(port) {
  if (!existsSync(BASE_FILE)) throw new Error('The site is not built. Run npm run docs.')
  const base = await readFile(BASE_FILE, 'utf8')
  const notFound = await readFile(path.join(OUTPUT, '404.html'))
  const server = createServer(async (request, response) => {
    try {
      const { pathname, search } = new URL(request.url ?? '/', 'http://127.0.0.1')
      const isHome = pathname !== base && (pathname === '/' || `${pathname}/` === base)
      // A folder's relative links need the trailing slash.
      if (isHome || existsSync(path.join(fileOf(pathname, base), 'index.html'))) {
        response
          .writeHead(302, { location: (isHome ? base : path.posix.join(pathname, '/')) + search })
          .end()
        return
      }
      const file = fileOf(pathname, base)
      const body = await readFile(file)
      const type = TYPES[path.extname(file)] ?? 'application/octet-stream'
      response.writeHead(200, { 'content-type': type }).end(body)
    } catch {
      response.writeHead(404, { 'content-type': TYPES['.html'] }).end(notFound)
    }
  })
  await once(server.listen(port, '127.0.0.1'), 'listening').catch(
    (/** @type {NodeJS.ErrnoException} */ error) => {
      const advice = 'Use a free port: npm run docs -- --serve-only --port 0'
      throw new Error(`Cannot listen on port ${port} (${error.code}).\n${advice}`)
    },
  )
  const address = /** @type {import('node:net').AddressInfo} */ (server.address())
  return `http://127.0.0.1:${address.port}${base}`
}

/**
 * @param {string} pathname
 * @param {string} base
 */
function fileOf(pathname, base) {
  const name = decodeURIComponent(pathname).replace(/\/$/, '/index.html')
  const file = path.join(OUTPUT, name.slice(base.length))
  if (name.startsWith(base) && file.startsWith(OUTPUT + path.sep)) return file
  throw new Error(`${pathname} is outside the site`)
}
