// The API calls of the Timeline page.

export interface TimelineCalls {}
