// Runs `samsa compose` on files in memory, with a fake Docker Compose that prints a given project.
import path from 'node:path'
import { parse } from 'yaml'
import { compose } from '../../../src/cli/compose/command.ts'
import type { Capture } from '../../../src/cli/compose/compose-program.ts'
import type { Mount, Service } from '../../../src/cli/compose/project.ts'
import type { Report } from '../../../src/cli/compose/report.ts'
import { type CommandContext } from '../../../src/cli/shared/context.ts'
import { readText } from '../../../src/config/text-file.ts'
import { fakeContext } from '../fake-context.ts'

export type Services = Record<string, Omit<Service, 'name'>>
type Overridden = Record<string, unknown> & {
  environment: Record<string, string>
  volumes: Mount[]
}

export const PACKAGE = path.resolve('/my $apps/back\\slash/samsa')
export const KAFKA = { image: 'apache/kafka:3.9.1' }

export function projectWith(
  services: Services = { kafka: KAFKA },
  more: Partial<CommandContext> = {},
  acceptsOverride: (text: string) => boolean = () => true,
) {
  const context = fakeContext(more)
  context.addFile('compose.yaml', '')
  const calls: string[] = []
  const capture: Capture = async (words) => {
    calls.push(words.join(' '))
    const name = words.includes('-p') ? words[words.indexOf('-p') + 1] : 'shop'
    if (words.includes('--quiet')) {
      const override = readText(context, words[words.lastIndexOf('-f') + 1]!)
      return { isOk: acceptsOverride(override), text: 'conflict' }
    }
    return {
      isOk: true,
      text: words.includes('version') ? '2.24.4\n' : JSON.stringify({ name, services }),
    }
  }
  async function print(...words: readonly string[]): Promise<string> {
    context.printed.out = ''
    await compose(context, words, capture, PACKAGE)
    return context.printed.out
  }
  async function apply(...words: readonly string[]) {
    const report = JSON.parse(await print('--json', ...words)) as Report
    const text = readText(context, report.file)
    const override = parse(text, { logLevel: 'error' }) as { services: Record<string, Overridden> }
    const warnings = report.warnings.map((one) => `${one.service}: ${one.message}`).join('\n')
    return {
      report,
      text,
      warnings,
      services: override.services,
      kafka: override.services['kafka']!,
    }
  }
  return { context, calls, print, apply }
}
