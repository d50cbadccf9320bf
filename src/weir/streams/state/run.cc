#include "weir/streams/state/run.h"

#include <algorithm>
#include <span>
#include <utility>

#include "weir/base/crc32c.h"
#include "weir/base/endian.h"
#include "weir/base/varint.h"
#include "weir/streams/state/key_hash.h"
#include "weir/streams/state/key_node.h"
#include "weir/streams/state/table_entry.h"

namespace weir::streams {
namespace {

constexpr size_t kRunWriteBytes = size_t{256} << 10;
constexpr size_t kBlockTrailerBytes = sizeof(uint16_t) + sizeof(uint32_t);
constexpr size_t kHashedBlocksNear = 48;
// The index keeps this much of the run's first key, and this much of the rest of each separator.
constexpr size_t kRunFirstKeyBytesMax = 4096;
constexpr size_t kRunSeparatorBytesMax = 64;
// Each block has an entry in the index, so in a large run a block of long rows grows until it has this many rows or bytes. In a
// small run, the cache of such blocks would cost more than the index.
constexpr size_t kSmallRunBlocksMax = 512;
constexpr size_t kLongBlockRows = 8;
constexpr size_t kLongBlockBytes = 4 * Run::kBlockBytes;
// Blocks that hold a very long row are not cached.
constexpr size_t kCachedBlockBytesMax = kLongBlockBytes + Run::kBlockBytes;

template <typename Integer>
void append_to_block(std::string& bytes, Integer value) {
  std::array<std::byte, sizeof value> encoded{};
  store_be(encoded.data(), value);
  bytes += as_text(encoded);
}

}  // namespace

RunKey RunKey::of(RunOrder order, std::string_view key) {
  return {order == RunOrder::kByHash ? hash_of_key(key) : static_cast<uint64_t>(head_of(key, 0) >> 64), key};
}

void sort_run_rows(std::vector<RunRow>& rows) {
  std::sort(rows.begin(), rows.end(), [](const RunRow& a, const RunRow& b) { return a.at < b.at; });
}

RunRow Run::Block::row(size_t index) const {
  const std::byte* const offsets = bytes.data() + bytes.size() - kBlockTrailerBytes - rows * sizeof(uint16_t);
  const std::byte* at = bytes.data() + load_be<uint16_t>(offsets + index * sizeof(uint16_t));
  uint64_t key_size = 0;
  uint64_t row_size = 0;
  at = get_unsigned_varint(at, offsets, kVarlongBytesMax, key_size);
  at = get_unsigned_varint(at, offsets, kVarlongBytesMax, row_size);
  RunRow found{RunKey::of(order, as_text({at, key_size})), std::nullopt};
  if (row_size > 0) found.row = as_text({at + key_size, row_size - 1});
  return found;
}

size_t Run::Block::lower_bound(const RunKey& at) const {
  size_t low = 0;
  for (size_t high = rows; low < high;) {
    const size_t middle = (low + high) / 2;
    if (row(middle).at < at) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

Run::Run(RunOrder order, std::shared_ptr<SpillSpace> space, size_t rows_max)
    : order_(order),
      file_(std::move(space)),
      filter_(order == RunOrder::kByHash ? rows_max : 0),
      unwritten_(std::make_unique<Unwritten>()) {}

void Run::begin_block(const RunKey& at) {
  const Unwritten& out = *unwritten_;
  if (rows_ == 0 && order_ == RunOrder::kByKey) first_key_ = at.key.substr(0, kRunFirstKeyBytesMax);
  const std::string_view separator = rows_ > 0 && at.number == out.last_number ? shortest_separator(out.last_key, at.key) : "";
  const size_t shared = common_prefix_size(first_key_, separator);
  separators_ += separator.substr(shared, kRunSeparatorBytesMax);
  index_.push_back({.number = at.number,
                    .position = file_.size() + out.block_begin,
                    .separator_end = separators_.size(),
                    .shared_bytes = shared,
                    .is_truncated = separator.size() > shared + kRunSeparatorBytesMax});
}

Result<void> Run::add(const RunRow& row) {
  Unwritten& out = *unwritten_;
  const auto& [number, key] = row.at;
  if (out.offsets.empty()) begin_block(row.at);
  out.offsets.push_back(static_cast<uint16_t>(out.bytes.size() - out.block_begin));
  std::array<std::byte, 2 * kVarlongBytesMax> sizes{};
  const std::byte* const end =
      put_unsigned_varint(put_unsigned_varint(sizes.data(), key.size()), row.row ? row.row->size() + 1 : 0);
  out.bytes += as_text({sizes.data(), end});
  out.bytes += key;
  if (row.row) out.bytes += *row.row;
  if (order_ == RunOrder::kByHash) filter_.add(number);
  ++rows_;
  if (!row.row) ++tombstones_;
  const size_t block_bytes = out.bytes.size() - out.block_begin + out.offsets.size() * sizeof(uint16_t);
  const bool grows = index_.size() > kSmallRunBlocksMax && out.offsets.size() < kLongBlockRows;
  if (block_bytes < (grows ? kLongBlockBytes : kBlockBytes)) return {};
  out.last_number = number;
  out.last_key = key;
  end_block();
  return out.bytes.size() < kRunWriteBytes ? Result<void>() : write_blocks();
}

void Run::end_block() {
  Unwritten& out = *unwritten_;
  for (const uint16_t offset : out.offsets) append_to_block(out.bytes, offset);
  append_to_block(out.bytes, static_cast<uint16_t>(out.offsets.size()));
  append_to_block(out.bytes, crc32c(as_bytes(out.bytes).subspan(out.block_begin)));
  out.offsets.clear();
  out.block_begin = out.bytes.size();
}

Result<void> Run::write_blocks() {
  WEIR_CHECK(file_.append(as_bytes(unwritten_->bytes)));
  unwritten_->bytes.clear();
  unwritten_->block_begin = 0;
  return {};
}

Result<void> Run::finish() {
  if (!unwritten_->offsets.empty()) end_block();
  if (!unwritten_->bytes.empty()) WEIR_CHECK(write_blocks());
  unwritten_.reset();
  index_.shrink_to_fit();
  separators_.shrink_to_fit();
  return {};
}

bool Run::begins_at_or_below(const BlockStart& start, const RunKey& at, RunAccess access) const {
  const std::string_view shared = std::string_view(first_key_).substr(0, start.shared_bytes);
  if (!at.key.starts_with(shared)) return shared < at.key;
  const auto block = static_cast<size_t>(&start - index_.data());
  const size_t begin = block == 0 ? 0 : index_[block - 1].separator_end;
  const std::string_view rest = std::string_view(separators_).substr(begin, start.separator_end - begin);
  const std::string_view rest_of_key = at.key.substr(shared.size());
  if (start.is_truncated && rest_of_key.starts_with(rest)) return read(block, access)->row(0).at <= at;
  return rest <= rest_of_key;
}

size_t Run::blocks_up_to(const RunKey& at, RunAccess access) const {
  const auto is_up_to = [&](const BlockStart& start) {
    return start.number != at.number ? start.number < at.number : begins_at_or_below(start, at, access);
  };
  std::span<const BlockStart> candidates = index_;
  if (order_ == RunOrder::kByHash && index_.size() > 4 * kHashedBlocksNear) {
    // Hashes are uniform, so the block is almost always near its expected place.
    const auto expected = static_cast<size_t>(static_cast<unsigned __int128>(at.number) * index_.size() >> 64);
    const size_t middle = std::clamp(expected, kHashedBlocksNear, index_.size() - kHashedBlocksNear);
    const auto near = candidates.subspan(middle - kHashedBlocksNear, 2 * kHashedBlocksNear);
    if (is_up_to(near.front()) && !is_up_to(near.back())) candidates = near;
  }
  return static_cast<size_t>(candidates.data() - index_.data() +
                             (std::ranges::partition_point(candidates, is_up_to) - candidates.begin()));
}

std::shared_ptr<const Run::Block> Run::read(size_t block, RunAccess access) const {
  std::shared_ptr<Block> uncached;
  std::shared_ptr<Block>& cached = access == RunAccess::kCached ? cache_[block % kCachedBlocks] : uncached;
  if (cached != nullptr && cached->number == block) return cached;
  // The buffer is reused unless a cursor still reads it.
  std::shared_ptr<Block> loaded = cached.use_count() == 1 ? std::move(cached) : std::make_shared<Block>();
  const uint64_t position = index_[block].position;
  loaded->bytes.resize((block + 1 < index_.size() ? index_[block + 1].position : file_.size()) - position);
  file_.read_at(position, loaded->bytes);
  const ByteView checked = ByteView(loaded->bytes).first(loaded->bytes.size() - sizeof(uint32_t));
  if (crc32c(checked) != load_be<uint32_t>(checked.data() + checked.size()))
    throw SpillFailure("a block of a temporary file has a wrong checksum");
  loaded->number = block;
  loaded->order = order_;
  loaded->rows = load_be<uint16_t>(checked.last(sizeof(uint16_t)).data());
  if (checked.size() <= kCachedBlockBytesMax) cached = loaded;
  return loaded;
}

size_t Run::memory_bytes() const {
  const size_t block_bytes = index_.size() > kSmallRunBlocksMax ? kLongBlockBytes : kBlockBytes;
  const size_t cache_bytes = std::min<uint64_t>(file_.size(), kCachedBlocks * block_bytes);
  return sizeof(Run) + filter_.bytes() + index_.size() * sizeof(BlockStart) + first_key_.size() + separators_.size() +
         cache_bytes;
}

}  // namespace weir::streams
