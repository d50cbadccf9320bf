// The numbers of fields are those of parquet.thrift in Apache Parquet's format specification.
#include "weir/lake/parquet/parquet_reader.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/lake/parquet/parquet_chunk_reader.h"

namespace weir::lake {

class ParquetReader::State {
 public:
  State(int64_t file_bytes, ParquetProjection projection, int64_t read_ahead_bytes)
      : file_bytes_(file_bytes), read_ahead_bytes_(read_ahead_bytes), projection_(std::move(projection)) {
    WEIR_ASSERT(projection_.field_ids.size() == projection_.schema->fields.size());
  }

  Result<Step> next() {
    if (!has_footer_) WEIR_CHECK(read_footer());
    if (wanted_) return Step{.wanted = wanted_};
    while (group_rows_ == 0) {
      const ThriftValue group = groups_.next();
      if (!group) return file_rows_ == 0 ? Result<Step>(Step{}) : wrong_row_count();
      WEIR_CHECK(open_group(group));
    }
    auto rows = static_cast<uint32_t>(std::min<int64_t>(group_rows_, columnar::kBatchRowsMax));
    for (size_t i = 0; i < chunks_.size(); ++i) {
      if (chunks_[i] == nullptr) continue;
      WEIR_CHECK(within_column(i, fill(*chunks_[i], rows)));
      if (wanted_) return Step{.wanted = wanted_};
      rows = std::min(rows, chunks_[i]->ready_rows());
    }
    return take_batch(rows);
  }

  Result<void> supply(std::string bytes) {
    WEIR_ASSERT(wanted_.has_value());
    if (std::ssize(bytes) != std::exchange(wanted_, std::nullopt)->bytes)
      return fail(ErrorCode::kMalformedFile, fmt::format("the file does not have the expected size of {} bytes", file_bytes_));
    if (has_footer_)
      waiting_->supply(bytes);
    else
      tail_ = std::move(bytes);
    return {};
  }

  size_t memory_bytes() const {
    size_t bytes = tail_.capacity();
    for (const auto& chunk : chunks_) bytes += chunk != nullptr ? chunk->memory_bytes() : 0;
    return bytes;
  }

 private:
  static constexpr int64_t kTrailerBytes = 8;  // the length of the footer, and the magic
  static constexpr int64_t kFirstTailBytes = 64 << 10;
  static constexpr int64_t kFooterBytesMax = 64 << 20;

  static std::unexpected<Error> not_parquet() { return fail(ErrorCode::kMalformedFile, "it is not a complete Parquet file"); }
  static std::unexpected<Error> wrong_row_count() {
    return fail(ErrorCode::kMalformedFile, "the row counts in the Parquet file disagree");
  }

  Result<void> within_column(size_t index, Result<void> result) const {
    if (result) return result;
    return fail(result.error().within(fmt::format("column \"{}\"", projection_.schema->fields[index].name)));
  }

  Result<void> request_tail(int64_t bytes) {
    if (bytes > file_bytes_ || bytes < kTrailerBytes) return not_parquet();
    wanted_ = ByteRange{file_bytes_ - bytes, bytes};
    return {};
  }

  Result<void> read_footer() {
    if (tail_.empty())
      return request_tail(file_bytes_ <= read_ahead_bytes_ ? file_bytes_
                                                           : std::clamp(read_ahead_bytes_, kTrailerBytes, kFirstTailBytes));
    if (tail_.ends_with("PARE")) return fail(ErrorCode::kUnsupportedFeature, "encrypted Parquet files are not supported");
    if (!tail_.ends_with("PAR1")) return not_parquet();
    const size_t end = tail_.size() - kTrailerBytes;
    const auto length = ByteCursor(std::string_view(tail_).substr(end)).number<uint32_t>();
    if (length > kFooterBytesMax)
      return fail(ErrorCode::kUnsupportedFeature, fmt::format("the Parquet footer exceeds {} bytes", kFooterBytesMax));
    if (length > end) return request_tail(length + kTrailerBytes);
    const ThriftValue footer = ThriftValue::parse(std::string_view(tail_).substr(end - length, length));
    if (!footer) return not_parquet();
    WEIR_TRY(leaves_, find_parquet_leaves(footer[2], projection_));
    file_rows_ = footer[3].integer();
    groups_ = ThriftList(footer[4]);
    chunks_.resize(leaves_.size());
    has_footer_ = true;
    return {};
  }

  Result<void> open_group(const ThriftValue& group) {
    group_rows_ = group[3].integer();
    if (group_rows_ < 0 || group_rows_ > file_rows_) return wrong_row_count();
    file_rows_ -= group_rows_;
    if (group_rows_ == 0) return {};
    std::vector<ThriftValue> entries(leaves_.size());
    ThriftList list(group[1]);
    for (size_t index = 0; const ThriftValue entry = list.next(); ++index)
      for (size_t i = 0; i < leaves_.size(); ++i)
        if (leaves_[i] && leaves_[i]->index == index) entries[i] = entry;
    for (size_t i = 0; i < leaves_.size(); ++i) {
      if (!leaves_[i]) continue;
      chunks_[i] = std::make_unique<ParquetChunkReader>(*leaves_[i], projection_.schema->fields[i].type, codecs_,
                                                        read_ahead_bytes_ / std::ssize(leaves_));
      WEIR_CHECK(within_column(i, chunks_[i]->open(entries[i], file_bytes_)));
    }
    return {};
  }

  // Sets wanted_ if the chunk needs bytes before the tail.
  Result<void> fill(ParquetChunkReader& chunk, uint32_t rows) {
    const int64_t tail_offset = file_bytes_ - std::ssize(tail_);
    waiting_ = &chunk;
    for (;;) {
      WEIR_TRY(wanted_, chunk.fill(rows));
      if (!wanted_ || wanted_->offset < tail_offset) return {};
      chunk.supply(std::string_view(tail_).substr(static_cast<size_t>(wanted_->offset - tail_offset),
                                                  static_cast<size_t>(wanted_->bytes)));
    }
  }

  Result<Step> take_batch(uint32_t rows) {
    columnar::Batch batch{.schema = projection_.schema, .columns = {}, .weights = {}, .rows = rows};
    group_rows_ -= rows;
    for (size_t i = 0; i < chunks_.size(); ++i) {
      ParquetChunkReader* const chunk = chunks_[i].get();
      batch.columns.push_back(chunk != nullptr ? chunk->take(rows) : columnar::null_column(batch.schema->fields[i].type, rows));
      if (group_rows_ == 0 && chunk != nullptr && !chunk->is_at_end()) return wrong_row_count();
    }
    return Step{.batch = std::move(batch)};
  }

  const int64_t file_bytes_;
  const int64_t read_ahead_bytes_;
  const ParquetProjection projection_;
  PageCodecs codecs_;
  std::optional<ByteRange> wanted_;
  ParquetChunkReader* waiting_ = nullptr;  // for wanted_

  std::string tail_;  // the end of the file
  bool has_footer_ = false;
  std::vector<std::optional<ParquetLeaf>> leaves_;
  ThriftList groups_;                                        // those after the current one; points into tail_
  int64_t file_rows_ = 0;                                    // in groups_
  int64_t group_rows_ = 0;                                   // not yet returned
  std::vector<std::unique_ptr<ParquetChunkReader>> chunks_;  // null for a field that the file lacks
};

ParquetReader::ParquetReader(int64_t file_bytes, ParquetProjection projection, int64_t read_ahead_bytes)
    : state_(std::make_unique<State>(file_bytes, std::move(projection), read_ahead_bytes)) {}
ParquetReader::~ParquetReader() = default;

Result<ParquetReader::Step> ParquetReader::next() { return state_->next(); }
Result<void> ParquetReader::supply(std::string bytes) { return state_->supply(std::move(bytes)); }
size_t ParquetReader::memory_bytes() const { return state_->memory_bytes(); }

}  // namespace weir::lake
