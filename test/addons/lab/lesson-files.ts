// Reads the built-in lessons. Their translations are in the same folder, as NAME.de.md.
import { readdirSync, readFileSync } from 'node:fs'

export const LESSONS = 'src/addons/lab/lessons'

/** Returns the file name and text of each English lesson. */
export function lessonFiles(): [string, string][] {
  return readdirSync(LESSONS)
    .filter((name) => /^[^.]+\.md$/.test(name))
    .map((name) => [name, readFileSync(`${LESSONS}/${name}`, 'utf8')])
}
