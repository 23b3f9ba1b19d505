// Implements `samsa groups --watch`. On a terminal, the screen is redrawn in place. With --json or
// redirected output, the whole result is printed again whenever it has changed.
import { printableLines } from '../../../base/printable.ts'
import { type Client, isRetriableError } from '../../client/index.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import type { CommandContext } from '../shared/context.ts'
import { drawScreen, scrollScreen } from '../shared/screen.ts'

const REFRESH_MS = 1000

/**
 * Prints the lines that `render` returns until the command is stopped. After the first success, an
 * outage or a deleted group is reported and does not end the command.
 */
export async function watch(
  context: CommandContext,
  client: Client,
  { render, json }: { readonly render: () => Promise<string[]>; readonly json: boolean },
): Promise<void> {
  const isScreen = !json && context.isInteractive
  const stopped = context.stopSignal().then(() => undefined)
  const refresh = async (): Promise<string[] | Error> => {
    await client.sleep(REFRESH_MS)
    return render().catch((error: unknown) => {
      if (isRetriableError(error) || error instanceof StartFailure) return error
      throw error
    })
  }
  let result: string[] | Error | undefined = await Promise.race([stopped, render()])
  if (isScreen) scrollScreen(context)
  for (let previous: string | undefined; result !== undefined;) {
    const lines = Array.isArray(result)
      ? result
      : [`${result.message.replace(/\.$/, '')}. Retrying.`]
    const text = lines.map((line) => `${line}\n`).join('')
    if (isScreen) drawScreen(context, fitToHeight(lines, context.screen().rows - 1))
    else if (text !== previous) {
      if (Array.isArray(result)) context.out(previous === undefined || json ? text : `\n${text}`)
      else context.error(printableLines(text))
    }
    previous = text
    result = await Promise.race([stopped, refresh()])
  }
}

function fitToHeight(lines: readonly string[], height: number): readonly string[] {
  if (lines.length <= height) return lines
  const hidden = lines.length - height + 1
  return [...lines.slice(0, height - 1), `(${hidden} more lines; run without --watch to see all)`]
}
