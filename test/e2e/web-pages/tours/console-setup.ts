// The steps that the console's tours share.
import { Kafka, logLevel } from 'kafkajs'
import type { Visitor } from '../visitor.ts'
import type { Setting } from './tour.ts'

export const AUTHORIZER = [
  '--set=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  '--set=super.users=User:ANONYMOUS',
]

export async function openConsole({ start, visit }: Setting, options: readonly string[]) {
  const run = await start('start', '--memory', '--port=0', '--console-port=0', ...options)
  const port = Number(await run.printed(/listening\s+localhost:(\d+)\s/))
  const visitor = await visit(await run.printed(/console\s+(http:\S+)\s/))
  const brokers = [`localhost:${port}`]
  const kafka = new Kafka({ clientId: 'shop', brokers, logLevel: logLevel.NOTHING })
  return { visitor, kafka, cluster: { bootstrap: { host: 'localhost', port } } }
}

/** Opens a dialog from a topic's menu. */
export async function choose(visitor: Visitor, name: string): Promise<void> {
  await visitor.button('More')
  await visitor.page.getByRole('menuitem', { name }).click()
  await visitor.page.getByRole('dialog').waitFor()
}

export async function chooseFile({ page }: Visitor, name: string, text: string): Promise<void> {
  const file = { name, mimeType: 'text/plain', buffer: Buffer.from(text) }
  await page.locator('input[type=file]').setInputFiles(file)
}

/** Returns an Avro schema whose fields are integers with a default. */
export function drinkSchema(...names: string[]): string {
  const fields = names.map((name) => ({ name, type: 'int', default: 1 }))
  return JSON.stringify({ type: 'record', name: 'Drink', fields })
}
