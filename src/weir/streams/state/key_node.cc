#include "weir/streams/state/key_node.h"

#include <algorithm>
#include <span>

#include "weir/base/assert.h"
#include "weir/base/bytes.h"
#include "weir/base/endian.h"
#include "weir/base/prefetch.h"
#include "weir/streams/state/key_hash.h"

namespace weir::streams {

KeyHead head_of(std::string_view key, size_t from) {
  if (from >= key.size()) return 0;
  const std::byte* const bytes = as_bytes(key).data();
  // Up to eight bytes from `at`, which is inside the key.
  const auto word = [&](size_t at) {
    const size_t left = key.size() - at;
    if (left >= 8) return load_be<uint64_t>(bytes + at);
    uint64_t last = 0;
    if (key.size() >= 8) {
      last = load_be<uint64_t>(bytes + key.size() - 8);
    } else {
      for (const char byte : key) last = last << 8 | static_cast<uint8_t>(byte);
    }
    return last << (8 * (8 - left));
  };
  return KeyHead{word(from)} << 64 | (from + 8 < key.size() ? word(from + 8) : 0);
}

size_t KeyNode::rank(std::string_view key, bool counts_equal) const {
  if (size_ == 0) return 0;
  if (!is_same_key(key.substr(0, prefix_size_), prefix())) return key < prefix() ? 0 : size_;
  const KeyHead head = head_of(key, prefix_size_);
  size_t low = 0;
  for (size_t left = size_; left > 1; left -= left / 2) low += heads_[low + left / 2 - 1] < head ? left / 2 : 0;
  low += heads_[low] < head ? 1 : 0;
  size_t high = low;
  while (high < size_ && heads_[high] == head) ++high;
  while (low < high) {
    const size_t middle = (low + high) / 2;
    const int order = this->key(middle).compare(key);
    if (order < 0 || (order == 0 && counts_equal)) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

size_t KeyNode::index_of(const Entry* entry) const {
  size_t index = 0;
  while (index < size_ && entries_[index] != entry) ++index;
  WEIR_ASSERT(index < size_, index);
  return index;
}

void KeyNode::insert(size_t index, Entry* entry) {
  WEIR_ASSERT(index <= size_ && !is_full(), index);
  const std::string_view key = entry->key();
  if (size_ == 0) {
    set_prefix(key);
  } else if (!is_same_key(key.substr(0, prefix_size_), prefix())) {
    shorten_prefix(common_prefix_size(key, prefix()));
  }
  std::copy_backward(heads_.data() + index, heads_.data() + size_, heads_.data() + size_ + 1);
  std::copy_backward(entries_.data() + index, entries_.data() + size_, entries_.data() + size_ + 1);
  heads_[index] = head_of(key, prefix_size_);
  entries_[index] = entry;
  ++size_;
}

void KeyNode::erase(size_t index) {
  std::copy(heads_.data() + index + 1, heads_.data() + size_, heads_.data() + index);
  std::copy(entries_.data() + index + 1, entries_.data() + size_, entries_.data() + index);
  --size_;
}

void KeyNode::split(size_t index, KeyNode& right) {
  right.set_prefix(prefix());
  std::copy(heads_.data() + index, heads_.data() + size_, right.heads_.data());
  std::copy(entries_.data() + index, entries_.data() + size_, right.entries_.data());
  right.size_ = static_cast<uint8_t>(size_ - index);
  size_ = static_cast<uint8_t>(index);
  extend_prefix();
  right.extend_prefix();
}

void KeyNode::prefetch() const { prefetch_object(*this); }

void KeyNode::set_prefix(std::string_view prefix) {
  prefix_size_ = static_cast<uint8_t>(prefix.copy(prefix_.data(), kPrefixBytesMax));
}

void KeyNode::shorten_prefix(size_t size) {
  const KeyHead removed = head_of(prefix(), size);
  const size_t count = prefix_size_ - size;
  for (KeyHead& head : std::span(heads_).first(size_)) head = count >= sizeof head ? removed : removed | head >> (8 * count);
  prefix_size_ = static_cast<uint8_t>(size);
}

// This reads every key, so it is done only if the heads do not tell all keys apart.
void KeyNode::extend_prefix() {
  const std::span<const KeyHead> heads = std::span(heads_).first(size_);
  if (std::ranges::adjacent_find(heads) == heads.end()) return;
  const size_t size = std::min(kPrefixBytesMax, common_prefix_size(key(0), key(size_ - 1)));
  if (size <= prefix_size_) return;
  for (size_t i = 0; i < size_; ++i) prefetch_key(entries_[i]);
  set_prefix(key(0).substr(0, size));
  for (size_t i = 0; i < size_; ++i) heads_[i] = head_of(key(i), size);
}

}  // namespace weir::streams
