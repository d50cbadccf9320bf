// The arguments and the output of the JavaScript programs in this folder: with_TOOL.js PORT USER.
const { inspect } = require("node:util");

exports.server = { host: "127.0.0.1", port: Number(process.argv[2]), user: process.argv[3], database: "weir" };

// Prints the result of each function. A failure goes to the standard error, and does not hide later ones.
exports.show = async (steps) => {
  for (const [name, step] of Object.entries(steps)) {
    try {
      console.log(`${name}: ${JSON.stringify(await step(), null, 1)}`);
    } catch (error) {
      console.error(`FAILED ${name}: ${inspect(error.cause?.message ?? error.message)}`);
    }
  }
};
