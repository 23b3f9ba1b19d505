// The lessons that come with Samsa. Their translations lie beside them, as NAME.de.md.
import { readdirSync, readFileSync } from 'node:fs'

export const LESSONS = 'src/addons/lab/lessons'

/** Name and text of each English file. */
export function lessonFiles(): [string, string][] {
  return readdirSync(LESSONS)
    .filter((name) => /^[^.]+\.md$/.test(name))
    .map((name) => [name, readFileSync(`${LESSONS}/${name}`, 'utf8')])
}
