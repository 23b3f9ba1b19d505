// Looks in Samsa's image for the programs and files of a service's command, hooks and health check.
import { type Container, type Needs, needsOf } from './command-needs.ts'
import { contains, PACKAGE_FOLDER, START_SCRIPT, withoutLinks } from './image-paths.ts'
import { commandOf } from './project.ts'
import { isPortableUser, isRoot, type Replacement } from './replacement.ts'

const INIT_FOLDER = '/docker-entrypoint-initdb.d'
/** Uses of the image's programs that cannot work: they need ZooKeeper, or the whole of netcat. */
const UNSUPPORTED_CHECK = /--zookeeper|\bnc\b(?!.* -\w*z)/

/** Returns the needs of the user's scripts that run before the server starts. */
export function checkCommands(node: Replacement, container: Container): Needs[] {
  const { service } = node
  warnOfHiddenImage(node)
  node.replacesHealthCheck = needsOwnHealthCheck(node, container)
  for (const kind of ['post_start', 'pre_stop'] as const) {
    for (const { command = [], user, working_dir: folder } of service[kind] ?? []) {
      const workingDirectory = folder ?? container.workingDirectory
      const needs = needsOf({ ...container, workingDirectory }, command)
      warnOfUnmetNeeds(node, `${kind} hook`, needs, user ?? service.user)
      if (user === undefined || isPortableUser(user)) continue
      node.warnings.push(
        `Its ${kind} hook runs as ${user}, whom Samsa's image lacks. Use a numeric ID.`,
      )
    }
  }
  const initScripts = node.isNode ? container.files.list(INIT_FOLDER) : []
  const scripts = [
    ...(node.keepsCommand ? [['command', commandOf(service)] as const] : []),
    ...initScripts
      .filter((file) => file.endsWith('.sh'))
      .map((file) => [`script ${file}`, [file]] as const),
  ]
  return scripts.map(([label, words]) => {
    const needs = needsOf(container, words)
    warnOfUnmetNeeds(node, label, needs, service.user)
    return needs
  })
}

function needsOwnHealthCheck(node: Replacement, container: Container): boolean {
  const [form = 'NONE', ...words] = node.service.healthcheck?.test ?? []
  if (form === 'NONE') return false
  const { missing, text } = needsOf(
    container,
    form === 'CMD' ? words : ['sh', '-c', words.join(' ')],
  )
  // A broker's HTTP endpoints, such as those of cp-server or a JMX exporter, are not Samsa's.
  const usesHttp = node.isNode && /\bcurl\b/.test(text)
  return node.family.usesRpk ?? (missing.length > 0 || usesHttp || UNSUPPORTED_CHECK.test(text))
}

function warnOfUnmetNeeds(
  node: Replacement,
  label: string,
  needs: Needs,
  user: string | undefined,
): void {
  const { missing, readOnly, text } = needs
  if (missing.length > 0) {
    node.warnings.push(
      `Its ${label} may fail, because Samsa's image and the service's mounts lack ` +
        `${missing.join(', ')}. Change the ${label}, or pass --keep ${node.name}.`,
    )
  }
  if (readOnly.length > 0 && !isRoot(user)) {
    node.warnings.push(
      `Its ${label} may fail, because only root can write ${readOnly.join(', ')} in Samsa's ` +
        "image. Write to /tmp, or set 'user: root'.",
    )
  }
  if (/kafka-(?!configs)\S+ .*--zookeeper\b/.test(text)) {
    node.warnings.push(
      `Its ${label} uses ZooKeeper, which Samsa never contacts. Use --bootstrap-server.`,
    )
  }
}

function warnOfHiddenImage({ keptMounts, keepsCommand, warnings }: Replacement): void {
  const needed = [`${PACKAGE_FOLDER}/bin/samsa`, ...(keepsCommand ? [] : [START_SCRIPT])]
  for (const { target } of keptMounts) {
    if (!needed.some((file) => contains(withoutLinks(target), file))) continue
    warnings.push(
      `It may not start, because the mount at ${target} hides Samsa's own files. Mount only the ` +
        'subfolders that the service needs.',
    )
  }
}
