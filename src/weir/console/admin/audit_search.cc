// GET /api/audit: searches the audit topic backward. security/audit_chain.h defines the stored records.
#include <algorithm>
#include <utility>

#include "weir/base/internal_topics.h"
#include "weir/base/text.h"
#include "weir/client/admin.h"
#include "weir/codec/json_members.h"
#include "weir/codec/json_writer.h"
#include "weir/console/admin/management_call.h"
#include "weir/console/topic/record_scan.h"
#include "weir/http/text.h"

namespace weir::console {
namespace {

constexpr int64_t kAuditPageDefault = 100;
constexpr int64_t kAuditPageMax = 1000;
constexpr size_t kAuditScanStep = 500;  // records that are read and filtered without yielding
constexpr int kAuditScanStepsMax = 40;  // per request; the response's cursor continues the search

// The fields of the response, and their names in a stored record.
constexpr std::pair<std::string_view, std::string_view> kAuditEntryFields[] = {
    {"time", "at"},     {"node", "node"},   {"principal", "who"},   {"address", "from"}, {"action", "did"},
    {"resource", "to"}, {"details", "how"}, {"outcome", "outcome"}, {"count", "times"}};

struct AuditEntryFilter {
  std::string user;
  std::string search;  // in lowercase
  bool is_failed_only = false;

  bool matches(const codec::JsonValue& record) const {
    const std::string principal = member_or_null(record, "who").text;
    if (!user.empty() && principal != user && principal != "User:" + user) return false;
    const std::string outcome = member_or_null(record, "outcome").text;
    if (is_failed_only && (outcome == "done" || outcome == "asked")) return false;
    if (search.empty()) return true;
    std::string text;
    for (const std::string_view name : {"who", "from", "did", "to", "how"}) text += member_or_null(record, name).text + ' ';
    return ascii_lower(text + outcome).contains(search);
  }
};

// An invalid record is listed whatever the filter is, because it may be the result of tampering.
bool add_audit_entry(codec::JsonWriter& json, const RecordPreview& stored, const AuditEntryFilter& filter) {
  if (!stored.value.text && stored.error.empty()) return false;  // the writer also stores records without a value
  const Result<codec::JsonValue> record =
      stored.error.empty() ? codec::parse_json(*stored.value.text) : fail(ErrorCode::kOutputTooLarge, stored.error);
  if (record && !filter.matches(*record)) return false;
  json.begin_object().field("offset", std::to_string(stored.offset.value()));
  if (record) {
    for (const auto& [name, stored_name] : kAuditEntryFields) {
      if (const codec::JsonValue* const field = record->field(stored_name)) json.key(name).raw(codec::json_text_of(*field));
    }
  } else {
    json.field("action", "invalid audit record").field("outcome", http::sanitize_utf8(record.error().message()));
  }
  json.end_object();
  return true;
}

}  // namespace

ManagementResult get_audit_entries(const ManagementCall* call) {
  AuditEntryFilter filter;
  WEIR_CO_TRY(filter.user, call->text("user", ""));
  WEIR_CO_TRY(filter.search, call->text("search", ""));
  WEIR_CO_TRY(filter.is_failed_only, call->flag("failed"));
  WEIR_CO_TRY(const int64_t since, call->integer("since", 0, INT64_MAX));
  WEIR_CO_TRY(const int64_t before, call->integer("before", 0, INT64_MAX));
  WEIR_CO_TRY(int64_t remaining, call->integer("limit", 1, kAuditPageMax));
  if (remaining < 0) remaining = kAuditPageDefault;
  filter.search = ascii_lower(filter.search);

  const std::string topic(kAuditTopic);
  const PartitionIndex partition(0);
  const std::vector<PartitionIndex> partitions(1, partition);
  client::Admin admin(call->cluster);
  const auto starts = co_await admin.list_offsets(topic, partitions, since < 0 ? client::kEarliest : since, call->patience);
  if (!starts && starts.error().code() == ErrorCode::kUnknownTopicOrPartition)
    co_return R"({"enabled":false,"entries":[],"before":null})";
  if (!starts && starts.error().code() == ErrorCode::kTopicAuthorizationFailed)
    co_return fail(ErrorCode::kPermissionDenied, "permission denied: the audit log requires READ on the topic " + topic);
  if (!starts) co_return fail(starts.error());
  WEIR_CO_TRY(const auto ends, co_await admin.list_offsets(topic, partitions, client::kLatest, call->patience));
  OffsetRange unread{.begin = starts->front().offset, .end = ends.front().offset};
  if (unread.begin == kNoOffset) unread.begin = unread.end;  // no record is as new as `since`
  if (before >= 0) unread.end = std::min(unread.end, Offset(before));

  registry::SchemaReader schemas(call->cluster);
  RecordBudget budget;  // its own, so that readers of other topics cannot delay the audit log
  const RecordSource source{call->cluster, schemas, budget};
  codec::JsonWriter json;
  json.begin_object().field("enabled", true).key("entries").begin_array();
  for (int step = 0; step < kAuditScanStepsMax && remaining > 0 && unread.begin < unread.end; ++step) {
    OffsetRanges ranges;
    ranges[partition] = unread;
    WEIR_CO_TRY(const ScannedRecords scanned,
                co_await scan_records(source, topic, std::move(ranges), {.limit = kAuditScanStep, .bytes_max = SIZE_MAX}));
    unread.end = scanned.next.at(partition);
    for (const RecordPreview& record : scanned.records) {
      if (!add_audit_entry(json, record, filter) || --remaining > 0) continue;
      unread.end = record.offset;
      break;
    }
  }
  json.end_array().field("before", unread.begin < unread.end ? std::optional(std::to_string(unread.end.value())) : std::nullopt);
  co_return json.end_object().take();
}

}  // namespace weir::console
