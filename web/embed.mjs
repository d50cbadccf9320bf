// Packs the built console into one binary file and a C++ table that indexes it; see src/weir/console/assets.h.
//
//   node embed.mjs DIST TABLE.cc BYTES
//
// Unchanged files are not rewritten, which avoids recompilation.
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { dirname, extname, join, resolve } from 'node:path';
import { brotliCompressSync, gzipSync } from 'node:zlib';

const types = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
};
const worth = 0.95; // a compressed variant is omitted unless it is below this ratio

const [dist, table, bytes] = process.argv.slice(2).map((path) => resolve(path));
if (!bytes) throw new Error('usage: node embed.mjs DIST TABLE.cc BYTES');

const write = (path, data) => {
  mkdirSync(dirname(path), { recursive: true });
  if (!existsSync(path) || !readFileSync(path).equals(data)) writeFileSync(path, data);
};
const files = (folder) =>
  readdirSync(folder).flatMap((name) =>
    statSync(join(folder, name)).isDirectory() ? files(join(folder, name)) : [join(folder, name)],
  );

const parts = [];
let size = 0;
const part = (data) => {
  parts.push(data);
  size += data.length;
  return `part(${size - data.length}, ${data.length})`;
};

const rows = files(dist)
  .map((file) => ({ file, path: file.slice(dist.length).replaceAll('\\', '/') }))
  .sort((a, b) => (a.path < b.path ? -1 : 1))
  .map(({ file, path }) => {
    const type = types[extname(file)];
    if (!type) throw new Error(`${path}: name the content type of ${extname(file)} in embed.mjs`);
    const data = readFileSync(file);
    const shorter = (packed) => (packed.length < data.length * worth ? part(packed) : '{}');
    const etag = createHash('sha256').update(data).digest('hex').slice(0, 16);
    return `    {"${path}", "${type}", "\\"${etag}\\"", ${part(data)}, ${shorter(gzipSync(data, { level: 9 }))}, ${shorter(brotliCompressSync(data))}},`;
  });

write(bytes, Buffer.concat(parts));
write(
  table,
  Buffer.from(`// Written by web/embed.mjs from the built pages.
#include "weir/console/assets.h"

asm(R"(
.pushsection .rodata
.global weir_built_pages
weir_built_pages:
.incbin "${bytes}"
.popsection
)");
extern "C" const char weir_built_pages[];

namespace weir::console {
namespace {

std::string_view part(size_t at, size_t size) { return {weir_built_pages + at, size}; }

}  // namespace

std::span<const Asset> built_assets() {
  static const Asset kAssets[] = {
${rows.join('\n')}
  };
  return kAssets;
}

}  // namespace weir::console
`),
);
