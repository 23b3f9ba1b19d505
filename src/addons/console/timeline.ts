// The handlers of the calls in timeline-contract.ts.

export const timelineCalls = {}
