// docs/formats/alert-state.md defines the three tables.
#include "weir/alert/input_conversion.h"

#include <algorithm>
#include <functional>

#include "weir/alert/metadata_table.h"
#include "weir/alert/tick_rows.h"
#include "weir/streams/weighted_rows.h"

namespace weir::alert {
namespace {

using InputMappings = std::vector<streams::RowMapping>;

Result<void> convert_deferred_row(const InputMappings& inputs, std::string_view key, std::string_view row, streams::Table& into) {
  std::string bytes;
  if (TickRows::has_origin(key)) streams::append_sized(bytes, streams::take_sized(row));
  WEIR_TRY(const std::string mapped, inputs.at(static_cast<uint8_t>(key[kTimeBytes])).project(row));
  into.put(key, bytes + mapped);
  return {};
}

// Changes of a removed column cancel each other.
Result<void> convert_view_change(const InputMappings& inputs, std::string_view key, std::string_view weight,
                                 streams::Table& into) {
  WEIR_TRY(std::string mapped, inputs.at(static_cast<size_t>(time_of(key))).project(key.substr(kTimeBytes)));
  mapped.insert(0, key.substr(0, kTimeBytes));
  add_to_sum(into, mapped, time_of(weight));
  return {};
}

Result<void> convert_cut_chunk(const InputMappings& inputs, std::string_view key, std::string_view chunk, streams::Table& into) {
  if (key.front() != 'r' || key.size() != 1 + kTimeBytes) {
    into.put(key, chunk);
    return {};
  }
  const size_t input = streams::take_count(chunk);
  columnar::BatchBuilder rows(inputs.at(input).from);
  while (!chunk.empty()) streams::WeightedRow::take(chunk).add_to(rows);
  std::string mapped;
  streams::append_count(mapped, input);
  streams::append_weighted_rows(mapped, inputs[input].project(rows.finish()));
  into.put(key, mapped);
  return {};
}

}  // namespace

streams::TableConversions input_conversions(const InputMappings& inputs) {
  if (std::ranges::all_of(inputs, &streams::RowMapping::is_identity)) return {};
  return {{"later", std::bind_front(convert_deferred_row, inputs)},
          {"view changes", std::bind_front(convert_view_change, inputs)},
          {"cuts", std::bind_front(convert_cut_chunk, inputs)}};
}

}  // namespace weir::alert
