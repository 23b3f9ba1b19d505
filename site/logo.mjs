// Derives the site's logo from the console's, with the colours of the console's two themes.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { ROOT } from './paths.mjs'

const COMPONENT = 'src/addons/ui/beetle.tsx'
const COLOURS = {
  light: { accent: '#4b55c8', sunken: '#f7f7f8' },
  dark: { accent: '#99a2ff', sunken: '#18181c' },
}

/**
 * Returns the logo as the text of an SVG file.
 * @param {keyof typeof COLOURS} theme
 */
export function logoSvg(theme) {
  const svg = /<svg[^]*<\/svg>/.exec(readFileSync(path.join(ROOT, COMPONENT), 'utf8'))?.[0]
  if (svg === undefined) throw new Error(`${COMPONENT} has no <svg> element for the logo`)
  return svg
    .replace('<svg', '<svg xmlns="http://www.w3.org/2000/svg"')
    .replaceAll('currentColor', COLOURS[theme].accent)
    .replaceAll('var(--sunken)', COLOURS[theme].sunken)
}
