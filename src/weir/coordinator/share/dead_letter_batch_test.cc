#include "weir/coordinator/share/dead_letter_batch.h"

#include <map>
#include <string>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "weir/record/builder.h"

namespace weir::coordinator::share {
namespace {

class DeadLetters : public testing::Test {
 protected:
  // Appends a batch of ten offsets, with `values` at the given offset deltas.
  void append(int64_t base, const std::map<int32_t, std::string>& values, record::Compression compression) {
    record::BatchOptions options;
    options.base_offset = Offset(base);
    options.compression = compression;
    record::BatchBuilder builder(options);
    for (const auto& [delta, value] : values) builder.add_at(delta, 1, std::nullopt, as_bytes(value));
    builder.extend_to(9);
    slices_.push_back(SharedBytes::copy_of(*std::move(builder).build(codecs_)));
  }

  // Returns "OFFSET:VALUE" or "OFFSET:COPY_ERROR" for each dead letter in one batch.
  std::string letters(std::initializer_list<int64_t> offsets, size_t bytes_max = 10'000) {
    std::vector<Archiving> ranges;
    for (const int64_t offset : offsets) ranges.push_back({Offset(offset), Offset(offset), 1, FailureCause::kRejected});
    const DeadLetterParams params{"g", "t", PartitionIndex(0), 1, bytes_max, SourceRecords{slices_, Offset(1), 50'000}};
    const Result<DeadLetterBatch> batch = build_dead_letters(params, ranges, codecs_);
    if (!batch) return std::string(name_of(batch.error().code()));
    EXPECT_LE(batch->bytes.size(), bytes_max);
    Bytes scratch;
    const auto records = record::read_records(*record::BatchView::parse(batch->bytes), codecs_, bytes_max, scratch);
    EXPECT_EQ(batch->last, ranges.at(records->size() - 1).last);
    std::string text;
    for (const record::Record& one : *records) {
      const std::vector<record::Header> headers = one.headers.list();
      text += fmt::format("{}:{} ", as_text(*headers[2].value), as_text(one.value.value_or(*headers.back().value)));
    }
    return text;
  }

  codec::Codecs codecs_;
  std::vector<SharedBytes> slices_;
};

// Property: every offset gets its own value or the reason why it has none. Fails if a gap receives its neighbor's value, or if a
// record that cannot be copied blocks the later ones.
TEST_F(DeadLetters, have_a_copy_or_a_reason) {
  append(0, {{0, "expired"}, {1, "a"}, {3, "b"}, {4, std::string(10'000, 'x')}}, record::Compression::kZstd);
  append(20, {{0, std::string(60'000, 'x')}}, record::Compression::kGzip);
  append(30, {{0, "corrupt"}}, record::Compression::kNone);
  slices_.back().mutable_view()[slices_.back().size() - 2] = std::byte{0};
  append(40, {{2, "c"}}, record::Compression::kLz4);
  EXPECT_EQ(letters({0, 1, 2, 3, 4, 8, 9, 15, 20, 30, 42}),
            "0:deleted 1:a 2:deleted 3:b 4:too large 8:deleted 9:deleted 15:deleted 20:unreadable 30:unreadable 42:c ");
}

// Property: a batch ends at its size limit and at the end of the log read. Fails if a record that was not read counts as deleted.
TEST_F(DeadLetters, cover_a_prefix) {
  append(0, {{1, "a"}, {2, std::string(600, 'x')}, {3, "c"}}, record::Compression::kNone);
  EXPECT_EQ(letters({1, 2, 3}, 1'000), "1:a ");
  EXPECT_EQ(letters({2, 3}, 1'000), fmt::format("2:{} ", std::string(600, 'x')));
  EXPECT_EQ(letters({3, 10}), "3:c ");
  EXPECT_EQ(letters({10}), "OFFSET_NOT_AVAILABLE");
}

}  // namespace
}  // namespace weir::coordinator::share
