// IncrementalAlterConfigs: asks the controller to set, delete, append to or subtract from
// configuration values (KIP-339).
import { alterOnController } from './configs/alter-node-configs.ts'
import { handleCall } from './controller/call-handlers.ts'

export const incrementalAlterConfigs = handleCall('incrementalAlterConfigs', (context, request) =>
  alterOnController(context, 'incrementalAlterConfigs', request),
)
