// Describes how Compose builds the image from this installation of Samsa.
import { createHash } from 'node:crypto'
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { readFiles } from '../shared/project/files.ts'
import { version } from '../shared/version.ts'
import { TaggedValue } from './override-file.ts'

/**
 * Returns a function that gives a service its `image`, `pull_policy` and `build`. The tag depends
 * on the package's content, so Compose never reuses the image of another build.
 */
export function imageBuild(root: string): (service: string) => object {
  if (/\.zip[\\/]node_modules[\\/]/.test(root)) {
    const message = "Docker cannot read Yarn's archive of Samsa. Run 'yarn unplug samsa' first."
    throw new StartFailure(message, EXIT_FAILURE)
  }
  const hash = createHash('sha256')
  const files = readFiles(root, ['package.json', 'bin', 'config', 'dist', 'docker'])
  for (const [name, content] of files) hash.update(name).update(content)
  const tag = `${version()}-${hash.digest('hex').slice(0, 8)}`
  return (service) => ({
    // With `localhost/`, even `--pull always` does not ask Docker Hub. Each service has its own
    // tag, because parallel builds of one tag can conflict.
    image: `localhost/samsa:${tag}-${service}`,
    pull_policy: 'never',
    build: new TaggedValue('!override', { context: root, dockerfile: 'docker/Dockerfile' }),
  })
}
