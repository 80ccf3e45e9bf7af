// Fails if the TypeScript under some folders imports in a circle: two files do, or two pages. Imports of types count.
import { readFileSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';

const withoutEnding = (path) => path.replace(/(\/index)?\.(js|tsx?)$/, '');
// Conditions nest, so the components that draw them call each other. They count as one module.
const moduleOf = (path) => withoutEnding(path).replace(/(\/builder\/rows)\/.*/, '$1');
const pageOf = (module) => /^.*\/pages\/[^/]+/.exec(module)?.[0] ?? module;

/** Returns pairs of a module and one that it imports. */
function importsUnder(folder) {
  const files = readdirSync(folder, { recursive: true }).filter((name) => /(?<!\.test)\.tsx?$/.test(name));
  return files.flatMap((name) => {
    const file = join(folder, name);
    const found = readFileSync(file, 'utf8').matchAll(/(?:from |import\()['"](\.[^'"]*)['"]/g);
    return [...found].map(([, path]) => [file, join(dirname(file), path)].map(moduleOf));
  });
}

function cyclesOf(imports) {
  const cycles = [];
  const visited = new Set();
  const visit = (module, path) => {
    if (path.includes(module)) cycles.push([...path.slice(path.indexOf(module)), module].join(' → '));
    if (visited.has(module)) return;
    visited.add(module);
    for (const [from, to] of imports) if (from === module && to !== module) visit(to, [...path, module]);
  };
  for (const [module] of imports) visit(module, []);
  return cycles;
}

const imports = process.argv.slice(2).flatMap(importsUnder);
for (const cycle of new Set([...cyclesOf(imports), ...cyclesOf(imports.map((pair) => pair.map(pageOf)))])) {
  console.error(`import cycle: ${cycle}`);
  process.exitCode = 1;
}
