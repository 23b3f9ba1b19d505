// AlterConfigs: asks the controller to replace the whole configuration of a resource.
import { askToAlterConfigs } from './alter-node-configs.ts'
import { handleCall } from './call-handlers.ts'

export const alterConfigs = handleCall('alterConfigs', (context, request) =>
  askToAlterConfigs(context, 'alterConfigs', request),
)
