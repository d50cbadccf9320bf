#include "weir/security/audit_chain.h"

#include <algorithm>
#include <chrono>

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/auth/digest.h"
#include "weir/base/bytes.h"
#include "weir/codec/json.h"
#include "weir/codec/json_members.h"
#include "weir/codec/json_writer.h"

namespace weir::security {
namespace {

constexpr std::string_view kDone = "done";

std::string utc_text(TimestampMs at) {
  const std::chrono::sys_time<std::chrono::milliseconds> time{std::chrono::milliseconds(at)};
  const auto second = std::chrono::floor<std::chrono::seconds>(time);
  // fmt would write a time point in the local time zone.
  return fmt::format("{:%FT%T}.{:03}Z", fmt::gmtime(second.time_since_epoch().count()), (time - second).count());
}

}  // namespace

std::string audit_hash(std::string_view value) {
  return fmt::format("{:02x}", fmt::join(auth::digest(auth::Hash::kSha256, as_bytes(value)), ""));
}

std::string AuditChain::add(const AuditEntry& entry) {
  codec::JsonWriter json;
  json.begin_object().field("at", utc_text(entry.at)).field("node", node_).field("number", ++last_.number);
  const auto add = [&](std::string_view name, std::string_view text) {
    if (!text.empty()) json.field(name, text);
  };
  add("who", entry.principal);
  add("from", entry.address);
  add("did", entry.action);
  add("to", entry.resource);
  add("how", entry.details);
  add("outcome", entry.outcome.empty() ? kDone : std::string_view(entry.outcome));
  if (entry.count > 1) json.field("times", entry.count);
  add("after", last_.hash);
  std::string value = json.end_object().take();
  last_.hash = audit_hash(value);
  return value;
}

Result<AuditRecord> parse_audit_record(std::string_view value) {
  const Result<codec::JsonValue> parsed = codec::parse_json(value);
  if (!parsed) return fail(ErrorCode::kInvalidRecord, "the record is not valid JSON: " + parsed.error().message());
  AuditRecord record{.at = member_or_null(*parsed, "at").text,
                     .node = member_or_null(*parsed, "node").whole.value_or(-1),
                     .number = static_cast<uint64_t>(std::max<int64_t>(member_or_null(*parsed, "number").whole.value_or(0), 0)),
                     .previous_hash = member_or_null(*parsed, "after").text};
  if (record.node < 0 || record.number == 0)
    return fail(ErrorCode::kInvalidRecord, "the record lacks a valid \"node\" or \"number\"");
  record.entry = {.principal = member_or_null(*parsed, "who").text,
                  .address = member_or_null(*parsed, "from").text,
                  .action = member_or_null(*parsed, "did").text,
                  .resource = member_or_null(*parsed, "to").text,
                  .details = member_or_null(*parsed, "how").text,
                  .outcome = member_or_null(*parsed, "outcome").text,
                  .count = static_cast<uint64_t>(std::max<int64_t>(member_or_null(*parsed, "times").whole.value_or(1), 1))};
  if (record.entry.outcome == kDone) record.entry.outcome.clear();
  return record;
}

Result<void> AuditChainVerifier::verify(std::string_view value) {
  WEIR_TRY(const AuditRecord record, parse_audit_record(value));
  std::string hash = audit_hash(value);
  std::deque<std::string>& recent = recent_[record.node];
  const auto known = last_links_.find(record.node);
  Result<void> outcome;
  const uint64_t first = first_numbers_.try_emplace(record.node, record.number).first->second;
  if (record.number < first) return {};
  if (known != last_links_.end()) {
    const AuditLink& end = known->second;
    if (std::ranges::find(recent, hash) != recent.end()) return {};
    if (record.number != end.number + 1) {
      outcome = fail(ErrorCode::kInvalidRecord,
                     fmt::format("record {} of node {} follows record {}: {}", record.number, record.node, end.number,
                                 record.number > end.number ? "records are missing" : "it was inserted later"));
    } else if (record.previous_hash != end.hash) {
      outcome = fail(ErrorCode::kInvalidRecord,
                     fmt::format("record {} of node {} or the next record was modified", end.number, record.node));
    }
  }
  ++checked_;
  recent.push_back(hash);
  if (recent.size() > kDuplicateDistanceMax) recent.pop_front();
  last_links_[record.node] = {record.number, std::move(hash)};
  return outcome;
}

}  // namespace weir::security
