// Node's types declare these classes regardless of `lib`. The overloads here take precedence, so
// that using one of the classes in the worker's code is a type error.
type MissingInBrowsers = "The lab's oldest browsers lack this class"

interface DisposableStackConstructor {
  new (): MissingInBrowsers
}

interface AsyncDisposableStackConstructor {
  new (): MissingInBrowsers
}
