#include "weir/connect/sink/target_history.h"

#include <charconv>

#include <fmt/core.h>

namespace weir::connect {
namespace {

constexpr std::string_view kTargetHistoryPrefix = ",history=";

uint32_t target_column_hash(std::string_view name) {
  uint32_t hash = 2166136261U;
  for (const char byte : name) hash = (hash ^ static_cast<uint8_t>(byte)) * 16777619U;
  return hash;
}

}  // namespace

TargetPosition TargetPosition::parse(std::string_view text) {
  const size_t start = text.find(kTargetHistoryPrefix);
  TargetPosition position{.offsets = SourceOffsets::parse(text.substr(0, start))};
  if (start == std::string_view::npos) return position;
  TargetHistory& history = position.history.emplace();
  const char* const end = text.data() + text.size();
  const char* next = std::from_chars(text.data() + start + kTargetHistoryPrefix.size(), end, history.skipped).ptr;
  for (uint32_t hash = 0; next != end && *next == ' '; history.complete_columns.insert(hash))
    next = std::from_chars(next + 1, end, hash, 16).ptr;
  return position;
}

std::string TargetPosition::text() const {
  if (!history) return offsets.text();
  std::string text = fmt::format("{}{}{}", offsets.text(), kTargetHistoryPrefix, history->skipped);
  for (const uint32_t hash : history->complete_columns) text += fmt::format(" {:x}", hash);
  return text;
}

TargetHistory TargetPosition::history_for(const columnar::Schema& columns) const {
  TargetHistory continued{.skipped = history ? history->skipped : 0};
  for (const columnar::Field& field : columns.fields) {
    const uint32_t hash = target_column_hash(field.name);
    if (!history || history->complete_columns.contains(hash)) continued.complete_columns.insert(hash);
  }
  return continued;
}

std::string TargetPosition::warning(const columnar::Schema& columns, std::string_view connector) const {
  if (!history) return "";
  std::string missing;
  size_t incomplete = 0;
  for (const columnar::Field& field : columns.fields) {
    if (!history->complete_columns.contains(target_column_hash(field.name)))
      missing += fmt::format("{}\"{}\"", incomplete++ == 0 ? "" : ", ", field.name);
  }
  if (!missing.empty())
    missing =
        fmt::format("the values of column{} {} in earlier rows (if their records had any)", incomplete == 1 ? "" : "s", missing);
  if (history->skipped > 0) {
    missing += fmt::format("{}up to {} record{} that the sink skipped before it was rebuilt", missing.empty() ? "" : ", and ",
                           history->skipped, history->skipped == 1 ? "" : "s");
  }
  if (missing.empty()) return "";
  return fmt::format(
      "the target lacks {}. If the topics still have all records, drop the sink and create it with {} to write them again",
      missing, connector == "lake" ? "if_exists = 'replace'" : "existing_rows = 'delete'");
}

}  // namespace weir::connect
