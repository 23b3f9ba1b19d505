// The options of the tools that can connect to either a broker or a controller.
import type { ToolDeclaration, ToolOptions } from './options.ts'
import { rejectCombination, serversOf } from './tool-client.ts'

export const BOOTSTRAP_OPTIONS = {
  'bootstrap-server': [
    'value',
    'Connect to the broker at HOST:PORT (this or --bootstrap-controller is required)',
  ],
  'bootstrap-controller': ['value', 'Connect to the controller at HOST:PORT instead of a broker'],
} as const satisfies ToolDeclaration['options']

/** Throws ToolFailure if both options are given, and with `message` if neither is. */
export function bootstrapNodesOf(options: ToolOptions, message: string): string {
  rejectCombination(options, 'bootstrap-controller', ['bootstrap-server'])
  return options.one('bootstrap-controller') ?? serversOf(options, message)
}
