#include "weir/console/query/query_lines.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "weir/codec/json_writer.h"
#include "weir/console/json.h"
#include "weir/console/sql_error.h"
#include "weir/engine/dashboard/dashboard_json.h"

namespace weir::console {
namespace {

columnar::Batch batch_of(columnar::SchemaPtr schema, const std::vector<std::vector<columnar::Value>>& rows, size_t& next) {
  columnar::BatchBuilder builder(std::move(schema));
  for (; next < rows.size() && !builder.is_full(); ++next) {
    for (size_t column = 0; column < rows[next].size(); ++column) builder.column(column).add_value(rows[next][column]);
    builder.end_row();
  }
  return builder.finish();
}

}  // namespace

void QueryLines::add_batch(columnar::Batch batch) {
  for (uint32_t row = 0; row < batch.rows; ++row) {
    size_t bytes = 0;
    for (const columnar::ColumnPtr& column : batch.columns) bytes += column->ends.empty() ? 0 : column->text(row).size();
    longest_bytes_ = std::max(longest_bytes_, bytes);
  }
  parts_.emplace_back(std::move(batch));
}

void QueryLines::add_columns(const columnar::Schema& schema) {
  parts_.emplace_back(codec::JsonWriter().begin_object().key("columns").raw(json_of_columns(schema)).end_object().take_line());
  has_columns_ = true;
}

void QueryLines::add_end(std::string_view tag, std::string_view text, const engine::Warnings& warnings,
                         const engine::Warnings& notices) {
  codec::JsonWriter json;
  json.begin_object().key("end").begin_object().field("tag", tag);
  json.field("text", null_if_empty(text)).field("warning", null_if_empty(engine::warnings_text(warnings)));
  if (!notices.empty()) json.field("notice", engine::warnings_text(notices));
  parts_.emplace_back(json.end_object().end_object().take_line());
  has_columns_ = false;
  rows_ = 0;
}

void QueryLines::add(engine::ResultChunk chunk) {
  if (!has_columns_ && chunk.columns != nullptr) add_columns(*chunk.columns);
  for (columnar::Batch& batch : chunk.batches) {
    rows_ += batch.rows;
    add_batch(std::move(batch));
  }
  const engine::QueryProgress& progress = chunk.progress;
  codec::JsonWriter json;
  json.begin_object().key("progress").begin_object().field("read", progress.records);
  const auto remaining = progress.remaining_records < 0 ? std::nullopt : std::optional(progress.remaining_records);
  json.field("remaining", remaining);
  if (!chunk.is_last && !chunk.warnings.empty()) json.field("warning", engine::warnings_text(chunk.warnings));
  parts_.emplace_back(json.end_object().end_object().take_line());
  if (chunk.is_last) add_end(fmt::format("SELECT {}", rows_), "", chunk.warnings);
}

void QueryLines::add(engine::StatementResult result) {
  if (result.rows) {
    add_columns(result.rows->schema);
    const auto schema = std::make_shared<const columnar::Schema>(result.rows->schema);
    for (size_t next = 0; next < result.rows->rows.size();) add_batch(batch_of(schema, result.rows->rows, next));
  }
  add_end(result.tag, result.text, result.rows ? result.rows->warnings : result.warnings, result.notices);
}

void QueryLines::add(const Error& error) {
  const std::string& message = error.message();
  codec::JsonWriter json;
  json.begin_object().field("error", message.empty() ? error.describe() : message);
  add_sql_error_fields(json, error);
  parts_.emplace_back(json.end_object().take_line());
}

void QueryLines::take_rows(const columnar::Batch& batch) {
  text_.append("{\"rows\":[");
  for (const char* opening = "["; row_ < batch.rows && text_.size() < ResultText::kPieceBytes; opening = ",[") {
    text_.append(opening);
    for (size_t column = 0; column < batch.columns.size(); ++column) {
      if (column > 0) text_.append(",");
      columnar::Value value = batch.columns[column]->value(row_);
      if (value.type.kind == columnar::TypeKind::kText && !value.is_null()) {
        text_.append_string(std::get<std::string>(std::move(value.datum)));
      } else {
        std::string cell;
        engine::append_json_cell(cell, value);
        text_.append(cell);
      }
    }
    text_.append("]");
    ++row_;
  }
  text_.append("]}\n");
}

std::string QueryLines::take() {
  while (!parts_.empty() && text_.size() < ResultText::kPieceBytes) {
    if (const auto* const line = std::get_if<std::string>(&parts_.front())) {
      text_.append(*line);
    } else {
      const auto& batch = std::get<columnar::Batch>(parts_.front());
      if (row_ < batch.rows) take_rows(batch);
      if (row_ < batch.rows) break;
      row_ = 0;
    }
    parts_.pop_front();
  }
  return text_.take();
}

}  // namespace weir::console
