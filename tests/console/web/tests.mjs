// Runs the console tests, or the part of them that WEIR_WEB_SLICE=K/N selects.
import { readdirSync, readFileSync } from 'node:fs';
import { after } from 'node:test';
import { Fixture } from './fixture.mjs';
import { stop_shop } from './shop.mjs';

// Each entry has its approximate CPU seconds, and files that run together. The first files share the demo shop, or the node
// at --url; the others start their own nodes.
const kGroups = [
  [90, 'browser', 'facts', 'access', 'sql'],
  [10, 'login'],
  [9, 'proxy'],
  [9, 'endpoints'],
  [7, 'storefront'],
  [10, 'sign_on'],
  [17, 'links'],
  [3, 'connectors'],
  [21, 'faults'],
  [8, 'search'],
  [6, 'standalone'],
  [30, 'pipelines'],
  [43, 'editor'],
  [22, 'cluster'],
  [5, 'jobs'],
  [8, 'operations'],
  [9, 'warnings'],
  [10, 'variables'],
  [40, 'dashboards'],
  [6, 'source_records'],
  [12, 'charts'],
  [5, 'legibility'],
  [4, 'notifications'],
  [23, 'alerts'],
  [18, 'panel_alerts'],
  [27, 'topics'],
  [12, 'record_search'],
  [9, 'firing'],
  [10, 'schemas'],
  [21, 'security'],
];

for (const file of readdirSync(new URL('.', import.meta.url)).filter((name) => name.endsWith('.mjs'))) {
  const has_tests = /^(describe|test)\(/m.test(readFileSync(new URL(file, import.meta.url), 'utf8'));
  if (has_tests && !kGroups.flat().includes(file.replace('.mjs', '')))
    throw new Error(`no slice runs ${file}: add it to kGroups`);
}

// Assigns the longest remaining group to the shortest slice.
const split = (count) => {
  const slices = Array.from({ length: count }, () => ({ seconds: 0, files: [] }));
  for (const [seconds, ...files] of [...kGroups].sort(([a], [b]) => b - a)) {
    const shortest = slices.reduce((a, b) => (b.seconds < a.seconds ? b : a));
    shortest.seconds += seconds;
    shortest.files.push(...files);
  }
  return slices;
};

const [slice, count] = process.env.WEIR_WEB_SLICE.split('/').map(Number);
// One module imports all files, so that every suite is declared before the first one runs.
const imports = split(count)[slice - 1].files.map((name) => `import "${new URL(`${name}.mjs`, import.meta.url)}";`);
await import(`data:text/javascript,${encodeURIComponent(imports.join(''))}`);

after(async () => {
  await Fixture.end();
  await stop_shop();
});
