// Finds Docker Compose, and reads a project with it. Neither step needs a running engine.
import { execFile } from 'node:child_process'
import type { Environment } from '../../config/environment.ts'
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { parseProject, type Project } from './project.ts'

/** Runs a program. `text` is its standard output, or else the reason for the failure. */
export type Capture = (
  words: readonly string[],
) => Promise<{ isOk: boolean; text: string; errors?: string }>

/** The first release with the `!override` tag. */
const MIN_VERSION = '2.24.4'
const TIMEOUT_MS = 60_000
const MAX_OUTPUT_BYTES = 64 << 20
const UNREAD_PROFILES_WARNING =
  'Compose cannot read all profiles together, so only the active ones are covered.'

export function captureWith(env: Environment): Capture {
  const options = { env, timeout: TIMEOUT_MS, maxBuffer: MAX_OUTPUT_BYTES, windowsHide: true }
  return ([program, ...words]) =>
    new Promise((resolve) => {
      const child = execFile(program!, words, options, (error, out, errors) => {
        if (error === null) return resolve({ isOk: true, text: out, errors })
        const reason = error.killed ? `It timed out after ${TIMEOUT_MS / 1000} s.` : errors.trim()
        resolve({ isOk: false, text: reason || error.message })
      })
      child.stdin?.end()
    })
}

/** Returns the words that run Compose. Throws StartFailure if it is missing or too old. */
export async function findCompose(capture: Capture): Promise<string[]> {
  let tooOld: string | undefined
  for (const program of [['docker', 'compose'], ['docker-compose']]) {
    const { isOk, text } = await capture([...program, 'version', '--short'])
    // Some distributions build Compose without a version number.
    if (isOk && text.trim() === 'dev') return program
    const version = isOk ? /\d+\.\d+\.\d+/.exec(text)?.[0] : undefined
    if (version === undefined) continue
    if (version.localeCompare(MIN_VERSION, 'en', { numeric: true }) >= 0) return program
    tooOld ??= version
  }
  const problem = tooOld
    ? `Docker Compose ${tooOld} is too old for the !override tag.`
    : "Cannot run 'docker compose' or 'docker-compose'."
  throw new StartFailure(
    `${problem}\nInstall Docker Compose ${MIN_VERSION} or newer.`,
    EXIT_FAILURE,
  )
}

/**
 * Reads the services of all profiles. An unused profile may be invalid, for example because its
 * env_file is missing, and then only the active ones are read. Throws StartFailure.
 */
export async function readProject(
  capture: Capture,
  compose: readonly string[],
): Promise<{ project: Project; hasAllProfiles: boolean; warnings: string[] }> {
  const config = ['config', '--format', 'json']
  const all = await capture([...compose, '--profile', '*', ...config])
  const { isOk, text, errors = '' } = all.isOk ? all : await capture([...compose, ...config])
  if (!isOk) throw new StartFailure(`Compose cannot read the project:\n${text}`, EXIT_FAILURE)
  const warnings = [...(all.isOk ? [] : [UNREAD_PROFILES_WARNING]), ...unsetWarnings(errors)]
  try {
    return { project: parseProject(text), hasAllProfiles: all.isOk, warnings }
  } catch {
    // The parser's message quotes the output, which may contain secrets.
    throw new StartFailure("'docker compose config' did not print a project as JSON.", EXIT_FAILURE)
  }
}

function unsetWarnings(errors: string): string[] {
  const names = new Set(errors.match(/\w+(?=\\?" variable is not set)/g))
  if (names.size === 0) return []
  return [
    `These variables are not set: ${[...names].sort().join(', ')}. If Kafka's services use them, ` +
      'set them and run this command again.',
  ]
}
