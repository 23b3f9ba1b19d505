// The scenes of short runs. Seeds take turns among them.
import { mixedGroup } from './mixed-group.ts'
import type { Scene } from './scene.ts'

export const scenes: readonly Scene[] = [mixedGroup]

export function sceneOf(seed: number): Scene {
  return scenes[seed % scenes.length]!
}
