// A test reporter that ends the output with one line per failure, after the logs of the servers. Long output is often cut.
const kMessageMax = 300; // characters

export default async function* (events) {
  const lines = [];
  for await (const { type, data } of events) {
    if (type !== 'test:fail' || data.details.error.failureType === 'subtestsFailed') continue;
    const { message, cause } = data.details.error;
    const places = cause?.stack?.match(/\w+\.mjs:\d+/g) ?? [];
    lines.push(`FAILED ${data.name} at ${places.join(' ')}: ${message.replace(/\s+/g, ' ').slice(0, kMessageMax)}`);
  }
  process.on('exit', () => lines.forEach((line) => console.error(line)));
  yield '';
}
