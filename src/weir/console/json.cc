#include "weir/console/json.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/codec/json.h"
#include "weir/codec/json_writer.h"
#include "weir/console/lists/list_rows.h"
#include "weir/engine/dashboard/dashboard_json.h"
#include "weir/engine/view_warnings.h"

namespace weir::console {
std::optional<std::string_view> null_if_empty(std::string_view text) { return text.empty() ? std::nullopt : std::optional(text); }

void append_fields(std::string& json, std::string_view more) {
  if (more == "{}") return;
  json.insert(json.rfind('}'), "," + std::string(more.substr(1, more.size() - 2)));
}

std::string json_of_columns(const columnar::Schema& schema) { return engine::columns_json(schema); }

size_t row_bytes(const std::vector<columnar::Value>& row) {
  size_t bytes = 0;
  for (const columnar::Value& value : row) {
    if (const auto* const text = std::get_if<std::string>(&value.datum)) bytes += text->size();
  }
  return bytes;
}

size_t row_bytes(std::span<const alert::Firing> firings) {
  size_t bytes = 0;
  for (const alert::Firing& firing : firings) {
    for (const auto& [name, value] : firing.row) {
      if (const auto* const text = std::get_if<std::string>(&value.datum)) bytes += text->size();
    }
  }
  return bytes;
}

size_t longest_row_bytes(const engine::ViewRows& found) {
  size_t longest = 0;
  for (const std::vector<columnar::Value>& row : found.rows) longest = std::max(longest, row_bytes(row));
  return longest;
}

RowWriter::RowWriter(const columnar::Schema& schema) {
  for (const columnar::Field& field : schema.fields) names_.push_back(codec::json_string(field.name) + ":");
}

void RowWriter::add(std::string& out, const std::vector<columnar::Value>& row) const {
  out += '{';
  for (size_t i = 0; i < row.size(); ++i) {
    if (i > 0) out += ',';
    out.append(names_[i]).append(columnar::json_of(row[i]));
  }
  out += '}';
}

std::string json_of_row(const std::vector<std::pair<std::string, columnar::Value>>& row) {
  codec::JsonWriter json;
  json.begin_object();
  for (const auto& [name, value] : row) json.key(name).raw(columnar::json_of(value));
  return json.end_object().take();
}

std::string_view state_of(const engine::ObjectStatus& object) {
  if (!reason_of(object).empty()) return "stopped";
  if (object.connector && object.connector->state != connect::State::kRunning) return "catching up";
  const bool is_behind = object.job.is_catching_up || object.job.records_lag < 0 || object.job.records_lag >= kLagMin;
  return object.has_job() && is_behind ? "catching up" : "up to date";
}

std::string reason_of(const engine::ObjectStatus& object) {
  if (!object.job.failure && object.connector && object.connector->state >= connect::State::kRetrying)
    return "its connector " + engine::connector_state_text(*object.connector, true);
  if (!object.job.failure) return "";
  return object.job.failure->message().empty() ? object.job.failure->describe() : object.job.failure->message();
}

std::string json_of_warnings(const std::vector<engine::Warning>& warnings) {
  codec::JsonWriter json;
  json.begin_array();
  for (const engine::Warning& one : warnings) {
    if (one.acknowledgement) continue;
    json.begin_object().field("id", one.id).field("title", one.title).field("details", one.details).field("remedy", one.remedy);
    json.field("object", null_if_empty(one.object)).field("acknowledgeable", one.is_acknowledgeable()).end_object();
  }
  return json.end_array().take();
}

std::string json_of_connector(const connect::Status& status) {
  const auto known = [](int64_t number) { return number < 0 ? std::nullopt : std::optional(number); };
  codec::JsonWriter json;
  json.begin_object().field("name", status.connector).field("state", name_of(status.state));
  json.field("lag_ms", known(status.lag_ms)).field("lag_bytes", known(status.lag_bytes));
  json.field("lag_records", known(status.lag_records)).field("records", status.records).field("errors", status.errors);
  json.field("last_error", null_if_empty(engine::warning_line(status.last_error)));
  json.field("last_error_ms", known(status.last_error_ms > 0 ? status.last_error_ms : -1));
  json.field("failing_since_ms", known(status.failing_since_ms > 0 ? status.failing_since_ms : -1)).key("warnings").begin_array();
  for (const std::string& warning : status.warnings) json.value(engine::warning_line(warning));
  return json.end_array().end_object().take();
}

engine::ViewRows rows_of_firings(std::span<const alert::Firing> firings) {
  ListRows rows({"id", "alert", "row", "state", "triggered_at", "due", "updated_at", "attempts", "error", "to", "subject", "kind",
                 "count", "reported_in", "resolved_at", "waiting_reason", "waiting_source", "waiting_partition"});
  for (const alert::Firing& firing : firings) {
    const alert::Message* const first = firing.messages.empty() ? nullptr : &firing.messages.front();
    rows.text(firing.kind == alert::Firing::Kind::kInput ? firing.alert : fmt::format("{:016x}", firing.id))
        .text(firing.alert)
        .json(json_of_row(firing.row))
        .text(std::string(name_of(firing.state)));
    rows.time(firing.appeared).time(firing.due).time(firing.updated_at).integer(firing.attempts).text_or_null(firing.last_error);
    rows.text_or_null(first == nullptr ? "" : first->to).text_or_null(first == nullptr ? "" : first->subject);
    rows.text(std::string(name_of(firing.kind))).integer(static_cast<int64_t>(firing.count));
    rows.text_or_null(firing.reported_in == 0 ? "" : fmt::format("{:016x}", firing.reported_in)).time(firing.resolved_at);
    rows.text_or_null(firing.wait.reason).text_or_null(firing.wait.source).integer_or_null(firing.wait.partition);
  }
  return std::move(rows).take();
}

}  // namespace weir::console
