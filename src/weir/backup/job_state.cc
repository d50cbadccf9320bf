#include "weir/backup/job_state.h"

#include <fmt/core.h>

#include "weir/streams/state/frame_reader.h"
#include "weir/streams/state/table.h"

namespace weir::backup {
namespace {

constexpr std::string_view kNotesTable = "notes";
constexpr std::string_view kBatchesTable = "batches";
constexpr std::string_view kTransactionTable = "load";
constexpr std::string_view kUnsentFiringsTable = "outbox";

std::string outbox_prefix_of(const std::string& table) {
  return table.starts_with("late ") ? table.substr(0, table.rfind(' ') + 1) : "";
}

// Null unless the table is a stored part of the outbox.
template <typename Outbox>
auto* outbox_table(Outbox& outbox, const std::string& name) {
  const std::string table = name.substr(outbox_prefix_of(name).size());
  const bool is_pending = table == kBatchesTable || table == kTransactionTable;
  return is_pending ? &outbox.pending : table == kNotesTable ? &outbox.notes : nullptr;
}

}  // namespace

runtime::Task<Result<uint64_t>> JobState::read(runtime::File* file) {
  streams::FrameReader frames(*file);
  for (;;) {
    WEIR_CO_TRY(const std::optional<ByteView> body, co_await frames.next_committed());
    if (!body) break;
    WEIR_CO_CHECK(streams::read_frame(*body, *this));
  }
  tables_.clear();
  const uint64_t size = frames.position();
  WEIR_CO_TRY(const bool is_corrupt, co_await frames.has_later_durable_epoch(head_.epoch));
  if (is_corrupt || (needs_images_ && images_ < streams::kRanges))
    co_return fail(ErrorCode::kMalformedFile, fmt::format("its log is corrupt or incomplete at byte {}", size));
  co_return size;
}

Result<void> JobState::catalog(streams::LogCatalog catalog) {
  if (head_.epoch == 0) needs_images_ = catalog.epoch > 0;
  next_catalog_ = std::move(catalog);
  has_catalog_ = true;
  return {};
}

void JobState::apply_catalog() {
  catalog_ = *std::exchange(next_catalog_, std::nullopt);
  positions.clear();
  head_.stopped.clear();
  tables_.clear();
  auto earlier = std::exchange(sinks, {});
  for (const streams::LogCatalog::DataflowState& dataflow : catalog_.dataflows) {
    for (const std::string& table : dataflow.tables) {
      const std::pair key(dataflow.name, outbox_prefix_of(table));
      if (table != kTransactionTable && table.substr(key.second.size()) != kBatchesTable) continue;
      sinks[key] = std::move(earlier[key]);
      sinks[key].is_transactional = table == kTransactionTable;
    }
    for (const std::string& table : dataflow.tables) {
      if (const auto sink = sinks.find({dataflow.name, outbox_prefix_of(table)}); sink != sinks.end())
        tables_.push_back(outbox_table(sink->second, table));
      else
        tables_.push_back(table == kUnsentFiringsTable ? &alerts_[dataflow.name] : nullptr);
    }
  }
}

void JobState::part() {
  if (next_catalog_) apply_catalog();
}

Result<void> JobState::epoch(streams::EpochHeader head) {
  if (head.epoch <= head_.epoch || !has_catalog_)
    return fail(ErrorCode::kMalformedFile, fmt::format("epoch {} is out of order", head.epoch));
  if (next_catalog_) apply_catalog();
  for (const streams::StoredPosition& stored : head.positions) {
    if (stored.position.source < catalog_.sources.size()) positions[{stored.position.source, stored.position.partition}] = stored;
  }
  if (head.stopped.empty()) head.stopped = std::move(head_.stopped);
  head_ = std::move(head);
  return {};
}

// An image needs no special treatment: it has no row that an earlier change has deleted.
void JobState::row(size_t table, std::string_view key, std::optional<std::string_view> row) {
  if (table >= tables_.size() || tables_[table] == nullptr) return;
  if (row)
    (*tables_[table])[std::string(key)] = *row;
  else
    tables_[table]->erase(std::string(key));
}

const streams::LogCatalog::Source& JobState::source_of(const streams::Position& position) const {
  return catalog_.sources.at(position.source);
}

size_t JobState::unsent_firings(const std::string& alert) const {
  const auto found = alerts_.find(alert);
  return found == alerts_.end() ? 0 : found->second.size();
}

std::vector<SharedBytes> JobState::frames_since(const JobState& stored) const {
  if (head_.epoch == 0) return {};
  streams::EpochHeader head = head_;
  head.durable = head.epoch++;
  head.positions.clear();
  for (const auto& [key, position] : positions) head.positions.push_back(position);
  streams::EpochWriter writer(head);
  size_t number = 0;
  for (const streams::LogCatalog::DataflowState& dataflow : catalog_.dataflows) {
    for (const std::string& table : dataflow.tables) {
      const auto sink = sinks.find({dataflow.name, outbox_prefix_of(table)});
      const StoredRows* const rows = sink == sinks.end() ? nullptr : outbox_table(sink->second, table);
      ++number;
      if (rows == nullptr) continue;
      writer.begin_table(number - 1);
      for (const auto& [key, row] : *outbox_table(stored.sinks.at(sink->first), table)) {
        if (!rows->contains(key)) writer.row(key, std::nullopt);
      }
      for (const auto& [key, row] : *rows) writer.row(key, row);
      writer.end_table();
    }
  }
  const streams::SlabBuffer slabs = std::move(writer).finish();
  Bytes epoch;
  for (const ByteView part : slabs.parts()) epoch.insert(epoch.end(), part.begin(), part.end());
  // The log may end with a catalog that has not taken effect.
  streams::LogCatalog catalog = catalog_;
  catalog.epoch = head_.epoch;
  return {SharedBytes::copy_of(ByteView(streams::encode(catalog)).subspan(streams::kFrameHeaderBytes)),
          SharedBytes::copy_of(ByteView(epoch).subspan(streams::kFrameHeaderBytes))};
}

}  // namespace weir::backup
