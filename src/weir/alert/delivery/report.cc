#include "weir/alert/delivery/report.h"

#include <span>
#include <utility>

#include <fmt/core.h>

#include "weir/alert/delivery/template.h"
#include "weir/alert/firing/firing_record.h"
#include "weir/codec/json_writer.h"
#include "weir/columnar/row.h"
#include "weir/columnar/time/time_text.h"

namespace weir::alert {
namespace {

constexpr size_t kListedLineBytesMax = 1000;
constexpr size_t kListedJsonBytesMax = 128 << 10;

const std::vector<size_t>& identity_columns(const Definition& definition) {
  return definition.policy.group_wait_us > 0 ? definition.policy.group_by : definition.key;
}

std::string shortened_line(std::string text, size_t bytes_max) {
  constexpr std::string_view kEllipsis = "…";
  if (text.size() > bytes_max) text = std::string(truncate_text(text, bytes_max - kEllipsis.size())).append(kEllipsis);
  return one_line(std::move(text));
}

void add_listed_value(std::string& line, const Row::value_type& cell) {
  line += fmt::format("{}{}={}", line.empty() ? "" : ", ", cell.first, cell.second.is_null() ? "NULL" : text_of(cell.second));
}

std::string report_title(const Definition& definition, const Firing& firing) {
  std::string about;
  if (firing.kind == Firing::Kind::kSummary) {
    about = fmt::format("{} {} suppressed", firing.count, firing.count == 1 ? "firing" : "firings");
  } else {
    if (firing.count > 1) about = fmt::format("{} firings", firing.count);
    const bool is_single = firing.count == 1 && definition.policy.group_by.empty();
    for (const size_t column : is_single ? definition.key : identity_columns(definition))
      add_listed_value(about, firing.row[column]);
  }
  return shortened_line(fmt::format("{}{}{}{}{}",
                                    firing.kind == Firing::Kind::kTest       ? "[TEST] "
                                    : firing.kind == Firing::Kind::kReminder ? "[REMINDER] "
                                                                             : "",
                                    firing.resolved_at != 0 ? "[RESOLVED] " : "", firing.alert, about.empty() ? "" : ": ", about),
                        kTitleBytesMax);
}

std::string report_text(const Definition& definition, const Firing& firing, std::span<const Row> rows, size_t bytes_max) {
  std::string text = firing.kind == Firing::Kind::kTest ? "This is a test message.\n" : "";
  if (firing.resolved_at != 0) {
    const std::string time = definition.policy.time_zone.empty() ? columnar::iso_text(firing.resolved_at)
                                                                 : columnar::timestamptz_text(firing.resolved_at);
    text += firing.count == 1 ? fmt::format("Resolved at {}:\n", time)
                              : fmt::format("All {} firings were resolved at {}:\n", firing.count, time);
  } else if (firing.kind == Firing::Kind::kSummary) {
    text += fmt::format("Firings that were not sent because of the limit of {} per hour: {}\n", definition.policy.hourly_limit,
                        firing.count);
  }
  uint64_t listed = 0;
  for (const Row& row : rows) {
    std::string line;
    for (const Row::value_type& cell : row) add_listed_value(line, cell);
    line = shortened_line(std::move(line), kListedLineBytesMax);
    if (text.size() + line.size() > bytes_max) break;
    text += line + '\n';
    ++listed;
  }
  if (listed < firing.count) return text + fmt::format("and {} more", firing.count - listed);
  text.pop_back();
  return text;
}

std::string report_rows(std::span<const Row> rows) {
  codec::JsonWriter json;
  json.begin_array();
  for (const Row& row : rows) {
    if (json.size() > kListedJsonBytesMax) break;
    json.begin_object();
    for (const auto& [name, value] : row) json.key(name).raw(json_of(value));
    json.end_object();
  }
  return json.end_array().take();
}

}  // namespace

const columnar::Value* find_value(const Row& row, std::string_view name) {
  for (const auto& [column, value] : row) {
    if (column == name) return &value;
  }
  return nullptr;
}

std::string dedup_key_of(const Definition& definition, const Row& row) {
  std::string key;
  for (const size_t column : identity_columns(definition)) columnar::append_key(key, row[column].second);
  return fmt::format("{:016x}", firing_id(definition.name, 0, key, 0));
}

columnar::ZoneContext message_zone(const Definition& definition) {
  if (definition.policy.time_zone.empty()) return {};
  return {columnar::TimeZone::find_setting(definition.policy.time_zone).value_or(columnar::TimeZone())};
}

Row builtin_values(const Definition& definition, const Firing& firing, const Report& report, size_t text_bytes_max) {
  using enum columnar::TypeKind;
  const std::span<const Row> rows = report.rows.empty() ? std::span<const Row>(&firing.row, 1) : std::span(report.rows);
  const Firing& origin = report.origin == nullptr ? firing : *report.origin;
  const bool is_test = firing.kind == Firing::Kind::kTest;
  Row values;
  const auto add_text = [&](const char* name, std::string text) { values.push_back({name, {{kText}, std::move(text)}}); };
  add_text("alert.name", firing.alert);
  add_text("alert.status", firing.resolved_at != 0                 ? "resolved"
                           : firing.kind == Firing::Kind::kSummary ? "suppressed"
                                                                   : "firing");
  add_text("alert.id", fmt::format("{:016x}", origin.id));
  add_text("alert.url", fmt::format("{}/alerts/{:016x}", definition.console_url, origin.id));
  add_text("alert.dedup_key",
           (is_test ? "test-" : "") + (report.dedup_key.empty() ? dedup_key_of(definition, firing.row) : report.dedup_key));
  values.push_back({"alert.rows", {{kJsonb}, report_rows(rows)}});
  const columnar::ZoneContext zone = message_zone(definition);
  const columnar::TimeZoneScope scope(zone);
  add_text("alert.title", report_title(definition, firing));
  add_text("alert.text", report_text(definition, firing, rows, text_bytes_max));
  values.push_back({"alert.count", {{kBigint}, static_cast<int64_t>(firing.count)}});
  values.push_back({"alert.is_test", {{kBoolean}, is_test}});
  values.push_back({"alert.triggered_at", {{kTimestamptz}, origin.appeared}});
  values.push_back({"alert.fired_at", {{kTimestamptz}, origin.due}});
  values.push_back({"alert.resolved_at", {{kTimestamptz}, {}}});
  if (firing.resolved_at != 0) values.back().second.datum = firing.resolved_at;
  return values;
}

}  // namespace weir::alert
