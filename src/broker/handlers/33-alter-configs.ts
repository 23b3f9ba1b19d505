// AlterConfigs: asks the controller to replace the whole configuration of a resource.
import { alterOnController } from './configs/alter-node-configs.ts'
import { handleCall } from './controller/call-handlers.ts'

export const alterConfigs = handleCall('alterConfigs', (context, request) =>
  alterOnController(context, 'alterConfigs', request),
)
