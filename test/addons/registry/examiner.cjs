// Replaces the built format modules in tests. A job's `form` can make it hang or throw.
exports.examine = ({ form }) => {
  if (form === 'hang') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)
  if (form === 'throw') throw new Error('a fault')
  return { texts: [form] }
}
