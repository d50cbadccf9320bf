// The web console's built files, embedded in the binary. A generated .cc file defines the table.
//
// Invariants:
// - "/index.html" is the only page. It is served for every console path in docs/http.md, and its script routes by path. Without
//   it there is no console, and `/` returns plain text.
// - Files under "/assets/" have a content hash in their name and are cached indefinitely. All others are revalidated by ETag on
//   every use.
// - The page may load only the scripts, styles, fonts and images in this table, and data: images. Inline code, eval and frames
//   are blocked. A script may set element.style, but style attributes and <style> elements are blocked.
#pragma once

#include <span>
#include <string_view>

namespace weir::console {

struct Asset {
  std::string_view path;          // the URL path: "/index.html", "/assets/index-B7x2kq9w.js"
  std::string_view content_type;  // "text/javascript; charset=utf-8"
  std::string_view etag;          // quoted; changes whenever `bytes` change
  std::string_view bytes;
  std::string_view gzip;    // empty if compression saves nothing
  std::string_view brotli;  // empty if compression saves nothing or the build does not produce Brotli
};

// Returns the assets, sorted by path. A build without the web console has a single placeholder page.
std::span<const Asset> built_assets();

}  // namespace weir::console
