#include "weir/connect/sink/outbox_conversion.h"

#include <functional>
#include <string>

#include "weir/connect/sink/batch_codec.h"
#include "weir/streams/takeover/step_values.h"

namespace weir::connect {
namespace {

Result<void> convert_outbox_chunk(const streams::RowMapping& rows, std::string_view key, std::string_view chunk,
                                  streams::Table& into) {
  std::string bytes;
  append_batch(bytes, rows.project(read_batch(chunk, rows.from)));
  into.put(key, bytes);
  return {};
}

// The row follows its weight.
Result<void> convert_rejected_row(const streams::RowMapping& rows, std::string_view key, std::string_view value,
                                  streams::Table& into) {
  WEIR_TRY(const std::string row, rows.project(value.substr(sizeof(int64_t))));
  into.put(key, std::string(value.substr(0, sizeof(int64_t))) + row);
  return {};
}

}  // namespace

std::optional<streams::TableConversions> widening_conversions(const columnar::SchemaPtr& old, const columnar::SchemaPtr& next) {
  if (old->fields.size() != next->fields.size()) return std::nullopt;
  streams::RowMapping rows{old, next, {}};
  for (size_t i = 0; i < old->fields.size(); ++i) {
    const columnar::Field& from = old->fields[i];
    const columnar::Field& to = next->fields[i];
    const bool is_wider = streams::is_wider_integer(from.type, to.type);
    if (from.name != to.name || (!is_wider && from.type != to.type)) return std::nullopt;
    const columnar::ExpressionPtr stored = streams::stored_column(*old, i);
    rows.columns.push_back(is_wider ? *columnar::make_cast(stored, to.type) : stored);
  }
  return streams::TableConversions{{"chunks", std::bind_front(convert_outbox_chunk, rows)},
                                   {"pending rows", std::bind_front(convert_rejected_row, rows)},
                                   {"dead letters", std::bind_front(convert_rejected_row, rows)}};
}

}  // namespace weir::connect
