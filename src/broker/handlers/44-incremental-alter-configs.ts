// IncrementalAlterConfigs: asks the controller to set, delete, append to or subtract from
// configuration values (KIP-339).
import { askToAlterConfigs } from './alter-node-configs.ts'
import { handleCall } from './call-handlers.ts'

export const incrementalAlterConfigs = handleCall('incrementalAlterConfigs', (context, request) =>
  askToAlterConfigs(context, 'incrementalAlterConfigs', request),
)
