#include "weir/streams/state/key_order.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "weir/base/prng.h"

namespace weir::streams {
namespace {

struct FreeOrderedEntry {
  void operator()(Entry* entry) const { Entry::free(entry); }
};
using OrderedEntry = std::unique_ptr<Entry, FreeOrderedEntry>;
using OrderModel = std::map<std::string, OrderedEntry>;

// Keys that a head or a node's prefix cannot tell apart: long runs of one byte, trailing zeros, and prefixes of each other.
std::string similar_order_key(Prng& random) {
  constexpr size_t kRunBytes[] = {0, 7, 15, 16, 61, 62, 63, 80};
  constexpr char kBytes[] = {'\0', '\0', '\x01', '\x80', '\xff'};
  const auto length = kRunBytes[random.below(std::size(kRunBytes))];
  std::string key(length, random.chance(50) ? '\0' : 'k');
  for (size_t left = random.below(20); left > 0; --left) key += kBytes[random.below(std::size(kBytes))];
  return key;
}

void expect_same_order(const KeyOrder& order, const OrderModel& model) {
  KeyOrder::Cursor at = order.first_from({});
  for (const auto& [key, entry] : model) {
    ASSERT_EQ(at.entry(), entry.get());
    at.next();
  }
  ASSERT_EQ(at.entry(), nullptr);
  at = order.last_before(std::string(100, '\xff'));
  for (auto expected = model.rbegin(); expected != model.rend(); ++expected) {
    ASSERT_EQ(at.entry(), expected->second.get());
    at.previous();
  }
  ASSERT_EQ(at.entry(), nullptr);
}

// Property: an order that is built from any number of entries, and then grows and shrinks to nothing, finds the same neighbours
// of a key as std::map, and frees its nodes. Fails if zero padding makes two keys equal, if a changed prefix leaves a stale head,
// or if a separator or a link between leaves is wrong.
TEST(KeyOrder, agrees_with_a_map_on_similar_keys) {
  for (const size_t initial : {0U, 1U, 32U, 33U, 3000U}) {
    Prng random(initial + 1);
    OrderModel model;
    std::vector<Entry*> entries;
    while (model.size() < initial) {
      const std::string key = similar_order_key(random);
      if (!model.contains(key)) entries.push_back(model.emplace(key, Entry::make(key, 0)).first->second.get());
    }
    KeyOrder order;
    sort_by_key(entries);
    ASSERT_TRUE(std::ranges::is_sorted(entries, {}, &Entry::key));
    for (Entry* const entry : entries) order.insert(entry);
    expect_same_order(order, model);
    constexpr size_t kGrowingSteps = 3000;
    for (size_t step = 0; step < kGrowingSteps || !model.empty(); ++step) {
      const std::string key = similar_order_key(random);
      const auto from = model.lower_bound(key);
      ASSERT_EQ(order.first_from(key).entry(), from == model.end() ? nullptr : from->second.get());
      ASSERT_EQ(order.last_before(key).entry(), from == model.begin() ? nullptr : std::prev(from)->second.get());
      if (model.contains(key) && random.chance(50)) {
        OrderedEntry replacement(Entry::make(key, 0));
        order.replace(from->second.get(), replacement.get());
        from->second = std::move(replacement);
      } else if (!model.contains(key) && random.chance(step < kGrowingSteps ? 85 : 10)) {
        order.insert(model.emplace(key, Entry::make(key, 0)).first->second.get());
      } else if (!model.empty()) {
        const auto erased = from == model.end() ? model.begin() : from;
        order.erase(erased->second.get());
        model.erase(erased);
      }
      if (step % 500 == 0) expect_same_order(order, model);
    }
    expect_same_order(order, model);
    EXPECT_EQ(order.bytes(), KeyOrder().bytes());
  }
}

// Property: keys are sorted by every byte in which any two of them differ. Fails if the sort ignores a byte that is equal in all
// keys of its sample, or treats keys as equal that differ only in trailing zeros.
TEST(KeyOrder, sorts_by_bytes_that_few_keys_differ_in) {
  OrderModel model;
  std::vector<Entry*> entries;
  const auto add = [&](const std::string& key) {
    entries.push_back(model.emplace(key, Entry::make(key, 0)).first->second.get());
  };
  const auto expect_sorted = [&] {
    sort_by_key(entries);
    EXPECT_TRUE(std::ranges::is_sorted(entries, {}, &Entry::key));
  };
  for (size_t i = 0; i < 2000; ++i) add((i == 1 ? "b" : "a") + std::to_string(10'000 + i * 7 % 2000));
  expect_sorted();
  for (size_t zeros = 40; zeros > 0; --zeros) add("a10000" + std::string(zeros, '\0'));
  expect_sorted();
}

}  // namespace
}  // namespace weir::streams
