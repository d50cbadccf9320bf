#include "weir/engine/system/system_rows.h"

#include <fmt/core.h>

#include "weir/alert/firing/redaction.h"
#include "weir/columnar/json/json_text.h"
#include "weir/streams/watermark.h"

namespace weir::engine {
namespace {

std::string firing_id_text(uint64_t id) { return fmt::format("{:016x}", id); }
int64_t time_unless_zero(int64_t time_us) { return time_us == 0 ? streams::kNoTime : time_us; }

// Empty, and therefore NULL, if the object exceeds the nesting limit of jsonb.
std::string jsonb_of_named_row(const alert::Row& row) {
  std::string json = "{";
  for (const auto& [name, value] : row) {
    if (json.size() > 1) json += ',';
    columnar::append_json_string(json, name);
    json.append(":").append(columnar::json_of(value));
  }
  return columnar::jsonb_text(json + "}").value_or("");
}

}  // namespace

SampledRow delivery_key(std::string_view alert, uint64_t firing, size_t index) {
  return SampledRow().text(alert).text(firing_id_text(firing)).integer(static_cast<int64_t>(index) + 1);
}

std::vector<SampledRow> firing_rows(const alert::FiringStore& store, const alert::FiringRecord& record) {
  alert::Firing firing = store.to_firing(record);
  alert::redact_secrets(firing);
  std::vector<SampledRow> rows(1);
  SampledRow& row = rows.front();
  row.text(firing.alert).text(firing_id_text(firing.id)).text(name_of(firing.kind)).text(name_of(firing.state));
  row.text(jsonb_of_named_row(store.key_of(firing.row))).text(jsonb_of_named_row(firing.row));
  row.time(firing.appeared).time(firing.due).time(time_unless_zero(firing.updated_at)).time(time_unless_zero(firing.resolved_at));
  row.text(firing.reported_in == 0 ? "" : firing_id_text(firing.reported_in)).text(firing.last_error);
  return rows;
}

std::vector<SampledRow> delivery_rows(const alert::FiringStore& store, const alert::FiringRecord& record) {
  if (record.deliveries.empty()) return {};
  const alert::Firing firing = store.to_firing(record);
  const std::string key = jsonb_of_named_row(store.key_of(firing.row));
  const std::string data = jsonb_of_named_row(firing.row);
  std::vector<SampledRow> rows;
  for (size_t i = 0; i < record.deliveries.size(); ++i) {
    const alert::Message& message = firing.messages[i];
    const alert::DeliveryOutcome outcome = alert::outcome_of(record, i);
    SampledRow& row = rows.emplace_back(delivery_key(firing.alert, firing.id, i));
    row.text(message.id).text(name_of(firing.kind)).text(message.is_email ? "email" : "webhook");
    row.text(message.is_email ? std::string_view(message.to) : alert::kHidden).text(message.subject);
    row.text(name_of(outcome.state)).text(key).text(data).time(firing.due).time(time_unless_zero(outcome.completed_at));
    const std::string& error = record.deliveries[i].error;
    row.integer(record.deliveries[i].attempts).text(message.is_email ? error : alert::redacted_error(error));
  }
  return rows;
}

}  // namespace weir::engine
