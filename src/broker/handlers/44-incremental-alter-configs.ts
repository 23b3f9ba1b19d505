// IncrementalAlterConfigs: sets, deletes, appends and subtracts values (KIP-339); asks the
// controller.
import { askToAlterConfigs } from './alter-node-configs.ts'
import { handleCall } from './call-handlers.ts'

export const incrementalAlterConfigs = handleCall('incrementalAlterConfigs', (context, request) =>
  askToAlterConfigs(context, 'incrementalAlterConfigs', request),
)
