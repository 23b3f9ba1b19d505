// The probe for pytest: a plugin that pytest finds through its entry point on PYTHONPATH. With
// PYTEST_PLUGINS instead, pytest would fail to start if a script replaced PYTHONPATH.
import path from 'node:path'
import type { Launch } from './launch.ts'
import { probeSource } from './probe-files.ts'

export function installPytestProbe(launch: Launch): void {
  const metadata = 'python/samsa_probe-1.dist-info'
  launch.write(`${metadata}/METADATA`, 'Metadata-Version: 2.1\nName: samsa-probe\nVersion: 1\n')
  launch.write(`${metadata}/entry_points.txt`, '[pytest11]\nsamsa_probe = samsa_probe\n')
  // coverage.py ignores code that has no real file name, so the plugin changes no percentage.
  const source = JSON.stringify(probeSource('pytest_plugin.py'))
  const loader = `exec(compile(${source}, "<samsa-probe>", "exec"))\n`
  const plugin = launch.write('python/samsa_probe.py', loader)
  launch.append('PYTHONPATH', path.dirname(plugin), path.delimiter)
}
