// Reads a list of patterns and a list of paths, and prints for each pattern which paths it matches.
const { Minimatch } = require("minimatch");

const { patterns, paths } = JSON.parse(require("fs").readFileSync(0, "utf8"));
const matches = patterns.map((pattern) => {
  const matcher = new Minimatch(pattern, { dot: true });
  return [pattern, paths.filter((path) => matcher.match(path))];
});
console.log(JSON.stringify(Object.fromEntries(matches)));
