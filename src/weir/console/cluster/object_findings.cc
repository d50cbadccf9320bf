#include "weir/console/cluster/object_findings.h"

#include <algorithm>
#include <map>

#include <fmt/core.h>

#include "weir/admin/findings.h"
#include "weir/admin/partitions.h"
#include "weir/auth/digest.h"
#include "weir/base/text.h"
#include "weir/codec/json.h"
#include "weir/console/json.h"
#include "weir/http/text.h"

namespace weir::console {
namespace {

constexpr size_t kFindingKeyBytes = 12;

void set_finding_cause(ObjectFinding& finding, const engine::WarningCause& cause, const std::vector<client::TopicPtr>& topics) {
  if (cause.count == 0) return;
  const Bytes hash = auth::digest(auth::Hash::kSha256, as_bytes(cause.key));
  finding.key = base64url_encode(ByteView(hash).first(kFindingKeyBytes));
  finding.count = std::max(finding.count, cause.count);
  if (const client::Topic* const topic = admin::find_topic(topics, cause.topic)) finding.topic_id = topic->id;
}

// A finding is worded after its first warning.
int rank_in_finding(const engine::Warning& warning) {
  if (warning.error != engine::ObjectError::kNone) return 0;
  return warning.cause.is_inherited ? 2 : 1;
}

// A finding is acknowledged if all of its warnings are.
void add_finding_warning(ObjectFinding& finding, const engine::Warning& warning) {
  if (finding.warnings.empty()) {
    finding.title = warning.title;
    finding.remedy = warning.remedy;
  }
  finding.is_error = finding.is_error || warning.is_error();
  if (!warning.acknowledgement) {
    finding.acknowledged_at.reset();
    finding.acknowledged_by.clear();
  } else if (finding.warnings.empty()) {
    finding.acknowledged_at = warning.acknowledgement->time_us / 1000;
    finding.acknowledged_by = http::sanitize_utf8(warning.acknowledgement->user);
  }
  if (!std::ranges::contains(finding.objects, warning.object)) finding.objects.push_back(warning.object);
  if (!std::ranges::contains(finding.warning_ids, warning.id)) finding.warning_ids.push_back(warning.id);
  finding.warnings.push_back(warning.details);
}

// An acknowledgement covers neither additional rows, nor the same offset of a topic that has been created again.
void apply_acknowledgement(ObjectFinding& finding, const StoredState::Entry& entry) {
  const Result<codec::JsonValue> json = codec::parse_json(entry.text);
  if (!json || json->items.size() < 3 || finding.count > json->items[0].whole.value_or(0)) return;
  const std::string& topic_id = json->items[1].text;
  if (finding.topic_id != Uuid() && topic_id != Uuid().text() && topic_id != finding.topic_id.text()) return;
  finding.acknowledged_at = entry.time;
  finding.acknowledged_by = json->items[2].text;
}

}  // namespace

std::string ObjectFinding::id() const { return key.empty() ? "" : fmt::format("{}.{}", key, count); }

std::string ObjectFinding::acknowledgement(std::string_view user) const {
  return codec::JsonWriter()
      .begin_array()
      .value(count)
      .value(topic_id.text())
      .value(http::sanitize_utf8(user))
      .end_array()
      .take();
}

std::vector<ObjectFinding> object_findings(const std::vector<engine::ObjectStatus>& objects,
                                           const std::vector<client::TopicPtr>& topics,
                                           const StoredState::Entries& acknowledged) {
  std::vector<ObjectFinding> findings;
  std::map<std::string_view, size_t> by_cause;
  for (const int rank : {0, 1, 2}) {
    for (const engine::ObjectStatus& object : objects) {
      for (const engine::Warning& warning : object.warning_objects) {
        if (rank != rank_in_finding(warning)) continue;
        const std::string& key = warning.cause.key;
        const size_t index = key.empty() ? findings.size() : by_cause.try_emplace(key, findings.size()).first->second;
        ObjectFinding& finding = index == findings.size() ? findings.emplace_back() : findings[index];
        add_finding_warning(finding, warning);
        set_finding_cause(finding, warning.cause, topics);
      }
    }
  }
  for (ObjectFinding& finding : findings) {
    const auto entry = acknowledged.find(finding.key);
    if (!finding.key.empty() && entry != acknowledged.end()) apply_acknowledgement(finding, entry->second);
  }
  return findings;
}

void add_object_finding(codec::JsonWriter& json, const ObjectFinding& finding, bool may_acknowledge) {
  std::string what = finding.warnings.front();
  if (finding.objects.size() > 1)
    what += "; this also affects " + admin::some_names({finding.objects.begin() + 1, finding.objects.end()});
  const std::string_view severity = finding.is_error && !finding.acknowledged_at ? "error" : "warning";
  json.begin_object().field("severity", severity).field("about", http::sanitize_utf8(finding.objects.front()));
  json.field("what", http::sanitize_utf8(what)).field("advice", "see \"Incomplete results\" in docs/sql.md");
  json.field("check", "sql_object").key("objects").array(finding.objects).key("warnings").array(finding.warnings);
  json.field("acknowledgeable", !finding.key.empty()).field("id", null_if_empty(may_acknowledge ? finding.id() : ""));
  json.field("acknowledged_at", finding.acknowledged_at).field("acknowledged_by", null_if_empty(finding.acknowledged_by));
  json.key("warning_ids").array(finding.warning_ids).field("title", finding.title).field("remedy", finding.remedy).end_object();
}

}  // namespace weir::console
