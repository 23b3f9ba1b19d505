// Admits or refuses the cars' messages.
import { handleExit } from '../../../lib/service.ts'
import { buildIntake } from '../intake.ts'
import { runAsService } from '../kafka.ts'
import { checkupSerde, readingSerde } from '../obd.ts'

handleExit()
await runAsService(buildIntake(await readingSerde(), await checkupSerde()))
console.log('The intake is running')
