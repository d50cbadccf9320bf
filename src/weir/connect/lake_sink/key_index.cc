#include "weir/connect/lake_sink/key_index.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include <fmt/core.h>

#include "weir/columnar/row.h"

namespace weir::connect {

KeyIndex::KeyIndex(const runtime::Environment& env, lake::Table& table, columnar::SchemaPtr schema, std::vector<size_t> key,
                   size_t memory_max, streams::SpillOptions spill)
    : env_(env), table_(table), schema_(std::move(schema)), key_(std::move(key)), memory_max_(memory_max), spiller_(spill) {}

// A value that is stored as text is read as its SQL type, in which 1.0 equals 1.00. Any other is read as the table's type, which
// may be wider; the bytes of a key do not depend on the width.
lake::ParquetProjection KeyIndex::key_projection() const {
  auto schema = std::make_shared<columnar::Schema>();
  std::vector<int64_t> ids;
  for (const size_t index : key_) {
    const lake::FileColumn& column = table_.columns()[index];
    const lake::TableColumn& stored = *std::ranges::find(table_.next_schema().columns, column.name, &lake::TableColumn::name);
    schema->fields.push_back(
        {column.name, column.type.is_string() ? schema_->fields[index].type : *lake::sql_type(stored.type, stored.is_list())});
    ids.push_back(column.id);
  }
  return {schema, std::move(ids)};
}

bool KeyIndex::find_locations() {
  const auto& files = table_.live_files().files();
  const std::string_view stored = entries_.peek(key_bytes_, buffer_).value_or("");
  locations_.clear();
  for (size_t at = 0; at < stored.size(); at += sizeof(Location)) {
    Location location;
    std::memcpy(&location, stored.data() + at, sizeof location);
    const auto file = files.find(location.file);
    if (file != files.end() && !file->second.deleted.contains(location.position)) locations_.push_back(location);
  }
  return !stored.empty();
}

Result<void> KeyIndex::add_keys(lake::FileNumber number, const lake::FileCursor& cursor) {
  constexpr size_t kRowsPerKeyMax = 1000;
  const lake::RowSet& deleted = table_.live_files().files().at(number).deleted;
  for (uint32_t row = 0; row < cursor.batch.rows; ++row) {
    if (deleted.contains(cursor.position + row)) continue;
    key_bytes_.clear();
    columnar::append_key(key_bytes_, cursor.batch, row);
    find_locations();
    if (locations_.size() == kRowsPerKeyMax) {
      return fail(ErrorCode::kUnsupportedFeature,
                  fmt::format("the table has more than {} rows with one key, some of them in {}; delete them", kRowsPerKeyMax,
                              cursor.file.path));
    }
    locations_.push_back({number, cursor.position + row});
    entries_.put(key_bytes_, {reinterpret_cast<const char*>(locations_.data()), locations_.size() * sizeof(Location)});
  }
  return {};
}

Result<void> KeyIndex::remove_keys(const columnar::Batch& rows) {
  for (uint32_t row = 0; row < rows.rows; ++row) {
    key_bytes_.clear();
    columnar::append_key(key_bytes_, rows, row, key_);
    if (!find_locations()) continue;
    for (const Location& location : locations_) {
      const lake::TableFile& file = table_.live_files().files().at(location.file).file;
      if (file.spec_id != table_.metadata()->spec.id) {
        return fail(ErrorCode::kUnsupportedFeature,
                    fmt::format("cannot delete a row of {}, which has an earlier partitioning; rewrite the table's data files",
                                file.path));
      }
      table_.deleted_rows()[location.file].insert(location.position);
    }
    entries_.erase(key_bytes_);
  }
  return {};
}

Result<void> KeyIndex::edit(FunctionRef<Result<void>()> change) {
  Result<void> done;
  WEIR_CHECK(streams::catch_spill_failure([&] { done = change(); }));
  WEIR_CHECK(done);
  entries_.take_changes([](std::string_view, std::optional<std::string_view>) {});
  if (streams::spillable_bytes(entries_) <= memory_max_) return {};
  for (spiller_.add(entries_); spiller_.is_busy();) done = spiller_.step();
  if (done || done.error().code() != ErrorCode::kOutputTooLarge) return done;
  return fail(ErrorCode::kOutputTooLarge,
              "the index of the table's keys exceeds its memory and weir.sql.spill.max; raise that option");
}

Task<Result<void>> KeyIndex::update() {
  WEIR_CO_CHECK(co_await table_.update_live_files());
  const auto& files = table_.live_files().files();
  for (auto file = files.lower_bound(next_file_); file != files.end(); ++file) {
    const lake::LiveFile& live = file->second;
    next_file_ = file->first + 1;
    if (live.file.content != lake::FileContent::kData || live.deleted.size() == live.file.rows) continue;
    for (lake::FileCursor cursor{live.file, key_projection()};;) {
      WEIR_CO_TRY(const bool has_batch, co_await table_.reader().advance(&cursor));
      if (!has_batch) break;
      const auto add = [&] { return edit([&] { return add_keys(file->first, cursor); }); };
      WEIR_CO_CHECK(co_await env_.offload.run(env_.executor, add));
    }
  }
  co_return Result<void>();
}

Task<Result<void>> KeyIndex::delete_rows(const columnar::Batch* rows) {
  return env_.offload.run(env_.executor, [this, rows] { return edit([&] { return remove_keys(*rows); }); });
}

}  // namespace weir::connect
