// Stands in for the built formats: a job says how it goes wrong.
exports.examine = ({ form }) => {
  if (form === 'hang') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)
  if (form === 'throw') throw new Error('a fault')
  return { texts: [form] }
}
