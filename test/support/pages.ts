// Reads the pages of the manual, and resolves paths and anchors as GitHub does.
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { root } from './source-tree.ts'

export const read = (name: string) => readFileSync(path.join(root, name), 'utf8')
export const withoutCode = (text: string) => text.replaceAll(/^( *)(`{3,}).*?^\1\2$/gms, '')

/** Returns the anchors that GitHub gives to a page. */
function anchorsOf(name: string): string[] {
  const text = withoutCode(read(name))
  const headings = [...text.matchAll(/^#+ (.*)/gm)].map(([, title]) =>
    title!
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  )
  return [...headings, ...[...text.matchAll(/<a id="([^"]+)"/g)].map(([, id]) => id!)]
}

export function resolves(target: string): boolean {
  const [name, anchor] = target.split('#') as [string, string?]
  if (!existsSync(path.join(root, name))) return false
  return anchor === undefined || !name.endsWith('.md') || anchorsOf(name).includes(anchor)
}

/** Whether the npm package has the file. */
export function isPacked(target: string): boolean {
  const { files } = JSON.parse(read('package.json')) as { files: string[] }
  return files.some((part) => `${target.split('#')[0]}/`.startsWith(`${part}/`))
}
