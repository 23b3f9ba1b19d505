// Keeps Docker Compose away from the images that Samsa replaces. Compose would take Samsa's image
// for a new version, and delete the user's running container to recreate it.
import { RestError } from '../net/rest/exchange.ts'
import type { Image } from './images.ts'

export function isFromCompose(labels: Readonly<Record<string, string>>): boolean {
  return Object.hasOwn(labels, 'com.docker.compose.project')
}

/** Compose inspects its images before it creates anything, and those requests have no labels. */
export function isComposeAgent(userAgent = ''): boolean {
  return /\bcompose\//i.test(userAgent)
}

export function composeRejection({ name }: Image): RestError {
  return new RestError(
    400,
    `Samsa does not replace ${name} in a Compose project. Start the other services first and use ` +
      "'samsa run --port 9092' without --testcontainers, or put Samsa's image in the Compose file.",
  )
}
