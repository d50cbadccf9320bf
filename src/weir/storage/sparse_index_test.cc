#include "weir/storage/sparse_index.h"

#include <gtest/gtest.h>

#include "weir/base/prng.h"
#include "weir/runtime/sim/world.h"

namespace weir::storage {
namespace {

runtime::Task<void> search_index_in_steps(runtime::Disk& disk) {
  const std::string path = "/data/index";
  EXPECT_TRUE(co_await disk.create_directories("/data"));
  FileCache files(disk, 16);
  OffsetIndex index;
  for (int32_t i = 0; i < 3000; ++i) index.append({i, i});
  EXPECT_TRUE(co_await index.write(files, path));
  Prng prng(1);
  for (const int64_t size : {3000, 1200, 513, 512}) {
    const auto is_beyond = [size](const OffsetEntry& entry) { return entry.key() >= size; };
    EXPECT_TRUE(co_await index.truncate(files, path, is_beyond));
    int64_t wanted = 0;
    for (int i = 0; i < 500; ++i) {
      wanted = prng.chance(30) ? prng.between(-1, size) : wanted + prng.between(0, 600);
      const auto goes_before = [wanted](const OffsetEntry& entry) { return entry.key() <= wanted; };
      const auto found = co_await index.last_where(files, path, goes_before);
      EXPECT_EQ(found.value() ? (*found)->key() : -1, std::min(wanted, size - 1));
    }
  }
}

// Property: the result of a search does not depend on the previous one, even after a truncation. Fails if the last entry of the
// part that is tried first is taken for the result.
TEST(SparseIndexSearch, is_independent_of_the_previous_search) {
  runtime::SimWorld world(1);
  runtime::SimNode& node = world.add_node("broker");
  world.run(node, search_index_in_steps(node.environment().disk));
}

}  // namespace
}  // namespace weir::storage
