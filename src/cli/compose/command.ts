// `samsa compose` writes an override file that replaces Kafka in a Docker Compose project.
import { removeFile } from '../../../storage/fs/whole-file.ts'
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import type { CommandContext } from '../shared/context.ts'
import { packageRoot } from '../shared/project/samsa-dependency.ts'
import { checkReplacements, rejectErrors } from './check.ts'
import { type Capture, captureWith, findCompose, readProject } from './compose-program.ts'
import { publishConsoles } from './console-ports.ts'
import { imageBuild } from './image-build.ts'
import { warnOfDown } from './old-data.ts'
import { firstUnedited, readOverride, writeOverride } from './override-file.ts'
import { type Plan, planOverride, profileWarnings } from './plan.ts'
import { defaultProfiles, findGenerated, findProjectFiles } from './project-files.ts'
import { reportOf, reportText } from './report.ts'
import { readStoredNodes } from './stored-data.ts'

export const composeDeclaration = {
  name: 'compose',
  summary:
    'Write an override file that replaces Kafka with Samsa in a Docker Compose project. Your ' +
    'own files stay unchanged, and no container is started or removed',
  operands: [],
  options: {
    file: {
      type: 'string',
      short: 'f',
      multiple: true,
      value: 'FILE',
      doc: 'Read this Compose file (repeatable, default: the files that Compose finds)',
    },
    'env-file': {
      type: 'string',
      multiple: true,
      value: 'FILE',
      doc: 'Read variables from FILE (repeatable, default: .env)',
    },
    profile: {
      type: 'string',
      multiple: true,
      value: 'NAME',
      doc: 'Enable this profile in the printed commands (repeatable)',
    },
    'project-name': {
      type: 'string',
      short: 'p',
      value: 'NAME',
      doc: 'Pass this project name to Compose',
    },
    'project-directory': {
      type: 'string',
      value: 'DIR',
      doc: 'Pass this project directory to Compose',
    },
    replace: {
      type: 'string',
      multiple: true,
      value: 'SERVICE',
      doc: 'Replace this service, even if Samsa does not recognize it (repeatable)',
    },
    keep: {
      type: 'string',
      multiple: true,
      value: 'SERVICE',
      doc: 'Leave this service unchanged (repeatable)',
    },
    json: { type: 'boolean', doc: 'Print the result as JSON' },
  },
  examples: [
    'samsa compose',
    'samsa compose -f compose.yaml -f compose.dev.yaml',
    'samsa compose --replace events --keep schema-registry',
  ],
  aliases: {
    commands: [
      {
        typed: 'compose up|down|ps|logs|start|stop|restart|exec',
        advice: "'samsa compose' only writes an override file, so use 'docker compose' after it.",
      },
    ],
  },
} as const satisfies CommandDeclaration

export async function compose(
  context: CommandContext,
  words: readonly string[],
  capture: Capture = captureWith(context.environment),
  packageFolder?: string,
): Promise<number> {
  const { options } = parseArguments(composeDeclaration, words)
  const root = packageFolder ?? packageRoot(context, 'the Dockerfile')
  const files = findProjectFiles(context, options)
  const { sources, envFiles, override } = files
  // With -p and no -f, `down` reads no file, and selects every volume that has the project's label.
  const namesFiles = !files.isAutomatic || options['project-name'] !== undefined
  const generated = findGenerated(context, files)
  const previous = readOverride(context, override)
  const program = [
    ...(await findCompose(capture)),
    ...repeatOption('-p', options['project-name']),
    ...repeatOption('--project-directory', options['project-directory']),
    ...repeatOption('--env-file', envFiles),
    ...repeatOption('--profile', options.profile),
  ]
  const original = [...program, ...repeatOption('-f', sources)]
  const { project, hasAllProfiles, warnings } = await readProject(capture, original)
  const host = { fs: context.fs, packageFolder: root }
  // Runs with and without -f write different files, but use the same volumes.
  const stored = await readStoredNodes(previous || firstUnedited(context, generated))
  const plan = planOverride(host, project, options, { generated, stored })
  const enabled =
    options.profile.length > 0
      ? options.profile
      : defaultProfiles(context, files, options['project-directory'])
  warnOfDown(project, plan.replacements, namesFiles)
  await publishConsoles(await context.network(), project, plan.replacements, previous)
  await checkReplacements(context, host, project, plan.replacements)
  rejectErrors(plan.replacements, enabled)
  const profiles = hasAllProfiles ? ['--profile', '*'] : []
  const writeAndValidate = (listsAllMounts: boolean) => {
    writeOverride(context, override, overrideOf(plan, root, listsAllMounts))
    return capture([...original, '-f', override, ...profiles, 'config', '--quiet'])
  }
  // Compose merges mounts by the target as written, such as `/data/`, but prints it normalized.
  const merged = await writeAndValidate(false)
  const { isOk, text } = merged.isOk ? merged : await writeAndValidate(true)
  if (!isOk) {
    removeFile(context.fs, override)
    throw new StartFailure(
      `Compose rejects ${override}, so Samsa removed it:\n${text}`,
      EXIT_FAILURE,
    )
  }

  const general = [...warnings, ...profileWarnings(plan, enabled)].map((message) => ({
    service: null,
    message,
  }))
  const written = { file: override, earlierFiles: generated.filter((file) => file !== override) }
  const report = reportOf({ ...plan, warnings: [...plan.warnings, ...general] }, written, {
    withSamsa: namesFiles ? [...original, '-f', override] : program,
    original: namesFiles ? original : program,
  })
  context.out(
    options.json ? `${JSON.stringify(report, null, 2)}\n` : reportText(report, context.program),
  )
  return 0
}

function overrideOf({ replacements }: Plan, root: string, listsAllMounts: boolean): object {
  const imageOf = imageBuild(root)
  const services = replacements.map(
    (one) => [one.name, { ...imageOf(one.name), ...one.attributes(listsAllMounts) }] as const,
  )
  const volumes = replacements
    .flatMap(({ mounts }) => mounts)
    .flatMap(({ type, source }) => (type === 'volume' && source ? [[source, {}] as const] : []))
  return { services: Object.fromEntries(services), volumes: Object.fromEntries(volumes) }
}

function repeatOption(option: string, values: string | readonly string[] = []): string[] {
  return [values].flat().flatMap((value) => [option, value])
}
