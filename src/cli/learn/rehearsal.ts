// Plays a teacher's lessons as *Show me* would, and warns about mistakes that parsing cannot find.
import { printable } from '../../../base/printable.ts'
import { wrapText } from '../../../base/wrap.ts'
import { holds } from '../../addons/lab/conditions.ts'
import type { LabEvent } from '../../addons/lab/events.ts'
import { groupsIn } from '../../addons/lab/group-facts.ts'
import { Lab, NODES } from '../../addons/lab/lab.ts'
import { type Lesson, readLesson } from '../../addons/lab/lesson.ts'
import { playSteps } from '../../addons/lab/script.ts'
import { type Change, isInternal } from '../../addons/lab/tables.ts'
import { asError } from '../../client/errors.ts'
import type { CommandContext } from '../shared/context.ts'
import type { UserFile } from './library.ts'

/** After this many events, the process serves the page and handles signals. */
const EVENTS_PER_SLICE = 50

/** Never rejects. It ends early and in silence if `signal` is aborted. */
export async function rehearse(
  context: CommandContext,
  files: readonly UserFile[],
  signal?: AbortSignal,
): Promise<void> {
  const pause = () => context.pause(0).then(() => signal?.throwIfAborted())
  for (const { path, text } of files) {
    const warn = (warning: string): void => {
      if (!signal?.aborted)
        context.error(`${wrapText(`${printable(path)}: ${warning}`).join('\n')}\n`)
    }
    await play(readLesson(text), warn, pause).catch((error: unknown) =>
      warn(asError(error).message.replaceAll('--set', 'a “broker:” line')),
    )
  }
}

async function play(
  { setup, steps }: Lesson,
  warn: (warning: string) => void,
  pause: () => Promise<void>,
): Promise<void> {
  await pause()
  for (const { name, replicas } of setup.topics) {
    if (setup.isReady === false) warn(`With “begin: at startup”, topic ${name} is not created.`)
    if (replicas > NODES.length) warn(`Topic ${name} gets 3 replicas, because the lab has 3 nodes.`)
  }
  const lab = await Lab.start(setup)
  // After a step without checks, the response to its request arrives during a later step.
  const requestSteps = new Map<string, string>()
  for (const step of steps) {
    if (step.checks.length > 0 && step.does.length === 0) return
    if (step.checks.length > 0 && step.checks.every((check) => holds(check, lab.view)))
      warn(`Step “${step.title}” is complete before its first action: ${step.checks.join(', ')}`)
    await playSteps(lab, [step], async (event) => {
      const request = event.changes.find((one) => one.table === 'requests')
      if (request && !requestSteps.has(request.key)) requestSteps.set(request.key, step.title)
      const title = request ? requestSteps.get(request.key) : step.title
      const problem = problemIn(event)
      if (problem !== undefined) warn(`Step “${title}”: ${problem}`)
      if (event.number % EVENTS_PER_SLICE === 0) await pause()
    }).catch((cause: unknown) => {
      const partitions = [...lab.view.partitions.keys()].filter((name) => !isInternal(name))
      const names = `Partitions: ${partitions.join(', ') || 'none'}. Groups: ${groupsIn(lab.view).join(', ') || 'none'}.`
      throw new Error(`${asError(cause).message}. ${names} No later step was played.`, { cause })
    })
  }
}

/** Describes an action that did not have the effect that its author probably meant. */
function problemIn({ act, changes }: LabEvent): string | undefined {
  if (act !== undefined && 'node' in act && !NODES.includes(act.node))
    return `There is no node ${act.node}. The nodes are ${NODES.join(', ')}.`
  if (act?.do === 'write' && /\\"|" with key "/.test(act.value ?? ''))
    return `The value is “${act.value}”. Do not escape quotation marks or quote a key.`
  const request = changes.find((one): one is Change<'requests'> => one.table === 'requests')?.after
  // A lesson can check for a rejected partition change, so that is no mistake.
  if (request?.state !== 'refused' || request.kind === 'grow') return undefined
  return `Cannot ${request.what}: ${request.error}`
}
