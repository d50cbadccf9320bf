#include <fstream>
#include <iterator>

#include <gtest/gtest.h>

#include "weir/base/paths_test.h"

namespace weir::protocol {
namespace {

std::string text_of(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
}

// Property: docs/protocol.md is what the pages say. Fails when a page or served.txt changed and the document was not
// copied: cp build/<preset>/generated/protocol.md docs/protocol.md
TEST(Docs, protocol_page_is_current) {
  const std::string generated = text_of(build_path("generated/protocol.md"));
  ASSERT_FALSE(generated.empty());
  EXPECT_TRUE(generated == text_of(source_path("docs/protocol.md")))
      << "run: cp " << build_path("generated/protocol.md") << " " << source_path("docs/protocol.md");
}

}  // namespace
}  // namespace weir::protocol
