import { onTestFinished, vi } from 'vitest'

/** Collects the process's warnings until the test finishes, instead of printing them. */
export function captureWarnings(): string[] {
  const warnings: string[] = []
  const spy = vi.spyOn(process, 'emitWarning')
  spy.mockImplementation((warning) => void warnings.push(String(warning)))
  onTestFinished(() => spy.mockRestore())
  return warnings
}
