#include "weir/sqltest/firings.h"

#include <algorithm>

namespace weir::sqltest {

using FiringState = alert::Firing::State;

columnar::Schema firing_schema(columnar::Schema query) {
  for (const char* const name : {"_kind", "_state"}) query.fields.push_back({name, {columnar::TypeKind::kText}});
  return query;
}

void add_firing_defaults(const columnar::Schema& query, PartialRow& row) {
  row.try_emplace(query.fields.size(), text_value("firing"));
  row.try_emplace(query.fields.size() + 1, text_value("sent"));
}

columnar::Schema message_schema() {
  columnar::Schema schema;
  for (const char* const name : {"channel", "to", "subject", "body", "html", "url"})
    schema.fields.push_back({name, {columnar::TypeKind::kText}});
  schema.fields.push_back({"json", {columnar::TypeKind::kJsonb}});
  return schema;
}

bool is_undecided(const alert::Firing& firing) {
  return firing.state == FiringState::kWaiting || firing.state == FiringState::kQueued;
}

bool is_undecided_row(const PartialRow& expected) {
  const std::string state = columnar::text_of(expected.rbegin()->second);
  return state == name_of(FiringState::kWaiting) || state == name_of(FiringState::kQueued);
}

std::vector<Row> FiringCursor::take_firings(const std::vector<alert::Firing>& all, const columnar::Schema& query,
                                            bool with_undecided) {
  std::vector<Row> rows;
  for (const alert::Firing& firing : all) {
    if (firing.state == FiringState::kCancelled) continue;
    if (is_undecided(firing) ? !with_undecided : !firings_.emplace(firing.id, firing.state).second) continue;
    Row& row = rows.emplace_back(query.fields.size());
    for (const auto& [name, value] : firing.row) {
      if (const std::optional<size_t> column = query.find(name)) row[*column] = value;
    }
    row.push_back(text_value(std::string(name_of(firing.kind))));
    row.push_back(text_value(std::string(name_of(firing.state))));
  }
  return rows;
}

std::vector<Row> FiringCursor::take_messages(const std::vector<alert::Firing>& all) {
  const columnar::Value null;
  std::vector<Row> rows;
  for (const alert::Firing& firing : all) {
    if (firing.state != FiringState::kSent || !messages_.insert(firing.id).second) continue;
    for (const alert::Message& message : firing.messages) {
      const columnar::Value to = text_value(message.to);
      const columnar::Value body = text_value(message.body);
      if (message.is_email) {
        rows.push_back({text_value("email"), to, text_value(message.subject), body,
                        message.html.empty() ? null : text_value(message.html), null, null});
      } else {
        const auto json = typed_value(parse_json_at(message.body, "").value_or(Yaml()), {columnar::TypeKind::kJsonb});
        rows.push_back({text_value("webhook"), null, null, body, null, to, json.value_or(null)});
      }
    }
  }
  return rows;
}

bool FiringCursor::has_unlisted_miss(const std::vector<alert::Firing>& all) const {
  return std::ranges::any_of(all, [&](const alert::Firing& firing) {
    return firing.state == FiringState::kMissed && !firings_.contains({firing.id, firing.state});
  });
}

}  // namespace weir::sqltest
