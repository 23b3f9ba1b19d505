// AlterConfigs: replaces all configuration values of a resource; asks the controller.
import { askToAlterConfigs } from './alter-node-configs.ts'
import { handleCall } from './call-handlers.ts'

export const alterConfigs = handleCall('alterConfigs', (context, request) =>
  askToAlterConfigs(context, 'alterConfigs', request),
)
