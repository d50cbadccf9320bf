#include "weir/alert/delivery/notifier.h"

#include <algorithm>
#include <map>

#include <fmt/core.h>

#include "weir/alert/delivery/messages.h"
#include "weir/alert/metadata_table.h"
#include "weir/base/assert.h"

namespace weir::alert {
namespace {

constexpr int64_t kLimitPeriodUs = int64_t{3600} * 1'000'000;
constexpr int64_t kLimitBucketUs = 60'000'000;
constexpr size_t kNotifierTimersMax = 512;  // per step
constexpr size_t kDedupKeyBytes = 16;
constexpr std::string_view kSequenceKey = "message sequence";
constexpr std::string_view kLastSummaryKey = "last summary";

// Equal numerics may differ in their scale.
std::string_view without_scale(std::string_view text, const columnar::Type& type) {
  if (type.kind != columnar::TypeKind::kNumeric || !text.contains('.')) return text;
  text = text.substr(0, text.find_last_not_of('0') + 1);
  return text.ends_with('.') ? text.substr(0, text.size() - 1) : text;
}

bool silence_matches(const Silence& silence, const Row& row) {
  return std::ranges::all_of(silence.matches, [&](const Silence::Match& match) {
    const columnar::Value* const value = find_value(row, match.column);
    if (value == nullptr || value->is_null()) return value != nullptr && match.values.empty();
    const std::string text = text_of(*value);
    return std::ranges::any_of(match.values, [&](const std::string& one) {
      return without_scale(one, value->type) == without_scale(text, value->type);
    });
  });
}

// Only what a later message needs, because the history may have evicted the firing by then.
std::string row_record_bytes(const FiringRecord& record, uint64_t count) {
  return bytes_of(FiringRecord{.firing = {.due = record.firing.due, .count = count}, .row = record.row, .schema = record.schema});
}

uint64_t derived_id(Firing::Kind kind, uint64_t firing) { return firing_id(name_of(kind), 0, std::to_string(firing), 0); }

// A resolution or a summary, with the row of `first`.
FiringRecord derived_record(Firing::Kind kind, const FiringRecord& first, uint64_t count, TimestampUs tick) {
  return {.firing = {.id = derived_id(kind, first.firing.id), .appeared = tick, .due = tick, .kind = kind, .count = count},
          .row = first.row,
          .schema = first.schema};
}

bool has_failed_for(const FiringRecord& record, std::string_view receiver) {
  for (size_t i = 0; i < record.deliveries.size(); ++i) {
    if (record.deliveries[i].has_failed && receiver_of(record.firing.messages[i]) == receiver) return true;
  }
  return false;
}

}  // namespace

Notifier::Notifier(const Definition& definition, const KeyTracker& tracker, FiringStore& firings, Outbox& outbox,
                   streams::Table& metadata)
    : definition_(definition), tracker_(tracker), firings_(firings), outbox_(outbox), metadata_(metadata), state_(metadata) {
  set_silences(definition.silences);
}

void Notifier::inherit(const Notifier& predecessor) {
  state_.inherit(predecessor.state_, predecessor.firings_, predecessor.definition_, definition_);
  for (const std::string_view name : {kSequenceKey, kLastSummaryKey}) {
    if (const std::optional<int64_t> number = find_metadata(predecessor.metadata_, name)) put_metadata(metadata_, name, *number);
  }
  on_restored();
}

// Every key is checked, because the removal of rows is not reported during the replay of an edited alert.
void Notifier::on_restored() {
  timers_.clear();
  for (const Kind kind : {Kind::kHeld, Kind::kOpen}) {
    for (std::string& key : state_.names(kind)) timers_.insert({streams::kNoTime, Kind::kHeld, std::move(key)});
  }
  tracks_keys_ = !timers_.empty();
  for (const Kind kind : {Kind::kGroup, Kind::kSummary}) {
    for (const std::string& name : state_.names(kind)) timers_.insert({state_.find(kind, name)->time, kind, name});
  }
}

std::optional<TimestampUs> Notifier::next_timer() const {
  return timers_.empty() ? std::nullopt : std::optional(timers_.begin()->time);
}

void Notifier::expire_timers(const Moment& at) {
  for (size_t i = 0; i < kNotifierTimersMax && !timers_.empty() && timers_.begin()->time <= at.tick; ++i) {
    const Timer timer = std::move(timers_.extract(timers_.begin()).value());
    if (timer.kind == Kind::kGroup) return flush_group(timer.name, at);  // a large group fills a step
    if (timer.kind == Kind::kSummary) return send_summary(at);
    check(timer.name, at);
  }
}

void Notifier::set_silences(const std::vector<Silence>& silences) {
  if (silences == silences_) return;
  silences_ = silences;
  next_review_at_ = streams::kNoTime;
}

void Notifier::review_silences(TimestampUs tick, TimestampUs now) {
  for (std::string& key : state_.names(Kind::kHeld)) timers_.insert({tick, Kind::kHeld, std::move(key)});
  next_review_at_ = INT64_MAX;
  for (const Silence& silence : silences_) {
    if (silence.until_us > now) next_review_at_ = std::min(next_review_at_, silence.until_us);
  }
}

Row Notifier::current_columns(const FiringRecord& record) const {
  if (record.schema == nullptr) return decode_named_row(record.row, *definition_.plan->schema);
  const Row old = decode_named_row(record.row, *record.schema);
  Row row;
  for (const columnar::Field& field : definition_.plan->schema->fields) {
    const columnar::Value* const value = find_value(old, field.name);
    row.emplace_back(field.name, value != nullptr ? *value : columnar::Value{field.type, {}});
  }
  return row;
}

void Notifier::on_firing(FiringRecord record, const std::string& key, const Moment& at) {
  Member member{key, std::move(record)};
  if (hold_if_silenced(member, at)) return;
  if (definition_.policy.group_wait_us > 0) return enqueue(std::move(member), at);
  const std::string dedup_key =
      definition_.policy.sends_resolved ? dedup_key_of(definition_, current_columns(member.record)) : "";
  std::vector<Member> members;
  members.push_back(std::move(member));
  notify(members, dedup_key, at);
}

bool Notifier::hold_if_silenced(Member& member, const Moment& at) {
  if (silences_.empty()) return false;
  FiringRecord& record = member.record;
  const Row row = current_columns(record);
  const auto applies = [&](const Silence& silence) { return at.now < silence.until_us && silence_matches(silence, row); };
  if (std::ranges::none_of(silences_, applies)) return false;
  if (record.firing.state != Firing::State::kSilenced) record.firing.updated_at = at.now;
  record.firing.state = Firing::State::kSilenced;
  record.is_held = !tracker_.row_of(member.key).empty();
  firings_.put(record);
  if (!record.is_held) return true;
  end_hold(member.key, 0);  // only the latest firing of a key is notified
  state_.put(Kind::kHeld, member.key, {.firing = record.key()});
  tracks_keys_ = true;
  return true;
}

void Notifier::end_hold(const std::string& key, TimestampUs resolved_at) {
  const std::optional<Entry> held = state_.take(Kind::kHeld, key);
  if (!held) return;
  std::optional<FiringRecord> record = firings_.find_open(held->firing);
  WEIR_ASSERT(record, held->firing.id);
  record->is_held = false;
  record->firing.resolved_at = resolved_at;
  firings_.put(*record);
}

void Notifier::check(const std::string& key, const Moment& at) {
  if (!tracks_keys_) return;
  std::string row = tracker_.row_of(key);
  if (row.empty()) {
    end_hold(key, definition_.policy.sends_resolved ? at.tick : 0);
    return resolve(key, at);
  }
  const std::optional<Entry> held = state_.take(Kind::kHeld, key);
  if (!held) return;
  std::optional<FiringRecord> record = firings_.find_open(held->firing);
  WEIR_ASSERT(record, held->firing.id);
  set_row(*record, std::move(row), *definition_.plan->schema);
  on_firing(*std::move(record), key, at);
}

void Notifier::enqueue(Member member, const Moment& at) {
  FiringRecord& record = member.record;
  record.firing.state = Firing::State::kQueued;
  record.firing.updated_at = at.now;
  record.is_held = true;
  firings_.put(record);
  const std::string name = dedup_key_of(definition_, current_columns(record));
  Entry group =
      state_.find(Kind::kGroup, name).value_or(Entry{.time = at.tick + round_up_to_ticks(definition_.policy.group_wait_us)});
  state_.put(Kind::kMember, name + std::to_string(group.count++), {.firing = record.key(), .data = std::move(member.key)});
  state_.put(Kind::kGroup, name, group);
  timers_.insert({group.time, Kind::kGroup, name});
  if (group.count >= kGroupSizeMax) flush_group(name, at);
}

void Notifier::flush_group(const std::string& group, const Moment& at) {
  const std::optional<Entry> entry = state_.take(Kind::kGroup, group);
  WEIR_ASSERT(entry, group);
  timers_.erase({entry->time, Kind::kGroup, group});
  // An edit may have changed the groups, and a message must not list the rows of another receiver.
  std::map<std::string, std::vector<Member>> groups;
  for (int64_t i = 0; i < entry->count; ++i) {
    const std::optional<Entry> queued = state_.take(Kind::kMember, group + std::to_string(i));
    std::optional<FiringRecord> record = queued ? firings_.find_open(queued->firing) : std::nullopt;
    WEIR_ASSERT(record, group, i);
    Member member{queued->data, *std::move(record)};
    if (hold_if_silenced(member, at)) continue;
    const std::string dedup_key = dedup_key_of(definition_, current_columns(member.record));
    groups[dedup_key].push_back(std::move(member));
  }
  for (auto& [dedup_key, members] : groups) {
    notify(members, dedup_key, at);
    for (const Member& member : members) {
      if (tracks_keys_ && tracker_.row_of(member.key).empty()) resolve(member.key, at);  // removed during the wait
    }
  }
}

void Notifier::notify(std::vector<Member>& members, const std::string& dedup_key, const Moment& at) {
  const bool is_allowed = try_count_message(at.tick);
  FiringRecord& first = members.front().record;
  Report report{.dedup_key = dedup_key};
  for (Member& member : members) {
    FiringRecord& record = member.record;
    record.is_held = false;
    record.firing.updated_at = at.now;
    if (!is_allowed) {
      suppress(record, at);
      continue;
    }
    if (members.size() > 1 && report.rows.size() < kListedRowsMax) report.rows.push_back(current_columns(record));
    if (&record == &first) continue;
    record.firing.state = Firing::State::kGrouped;
    record.firing.reported_in = first.firing.id;
    finish(record, at);
  }
  if (!is_allowed) return;
  first.firing.count = members.size();
  send(first, report, at);
  if (definition_.policy.sends_resolved && tracker_.stores_rows()) open_incident(members, dedup_key);
}

void Notifier::open_incident(const std::vector<Member>& members, const std::string& dedup_key) {
  WEIR_ASSERT(dedup_key.size() == kDedupKeyBytes, dedup_key);
  const FiringRecord& first = members.front().record;
  Entry incident =
      state_.find(Kind::kIncident, dedup_key).value_or(Entry{.firing = first.key(), .data = row_record_bytes(first, 0)});
  const FiringRecord origin = parse_record(incident.firing, incident.data);
  incident.data = row_record_bytes(origin, origin.firing.count + members.size());
  for (const Member& member : members) {
    Entry open = state_.find(Kind::kOpen, member.key).value_or(Entry{.firing = member.record.key()});
    if (open.data.contains(dedup_key)) continue;
    open.data += dedup_key;
    state_.put(Kind::kOpen, member.key, open);
    ++incident.count;
  }
  state_.put(Kind::kIncident, dedup_key, incident);
  tracks_keys_ = true;
}

void Notifier::resolve(const std::string& key, const Moment& at) {
  const std::optional<Entry> open = state_.take(Kind::kOpen, key);
  if (!open) return;
  if (std::optional<FiringRecord> record = firings_.find(open->firing)) {
    record->firing.resolved_at = at.tick;
    firings_.replace(*record);
  }
  for (size_t from = 0; from < open->data.size(); from += kDedupKeyBytes) {
    const std::string dedup_key = open->data.substr(from, kDedupKeyBytes);
    std::optional<Entry> incident = state_.take(Kind::kIncident, dedup_key);
    WEIR_ASSERT(incident, dedup_key);
    if (--incident->count > 0) {
      state_.put(Kind::kIncident, dedup_key, *incident);
    } else if (definition_.policy.sends_resolved) {
      send_resolution(*incident, dedup_key, at);
    }
  }
}

void Notifier::send_resolution(const Entry& incident, const std::string& dedup_key, const Moment& at) {
  const FiringRecord origin = parse_record(incident.firing, incident.data);
  FiringRecord record = derived_record(Firing::Kind::kResolution, origin, origin.firing.count, at.tick);
  record.firing.resolved_at = at.tick;
  const std::optional<FiringRecord> sent = firings_.find(incident.firing);
  const bool had_one_message = sent && sent->firing.count == origin.firing.count;
  send(record, {.origin = &origin.firing, .dedup_key = dedup_key}, at, had_one_message ? &*sent : nullptr);
}

// The messages of one minute count until an hour after the last of them, so the limit holds for every hour.
bool Notifier::try_count_message(TimestampUs tick) {
  if (definition_.policy.hourly_limit == 0) return true;
  const std::string stored = state_.find(Kind::kLimit).value_or(Entry()).data;
  Entry next;
  int64_t total = 0;
  int64_t in_this_minute = 0;
  for (std::string_view rest = stored; !rest.empty(); rest.remove_prefix(2 * kTimeBytes)) {
    const TimestampUs last = time_of(rest);
    const int64_t count = time_of(rest.substr(kTimeBytes));
    if (last + kLimitPeriodUs <= tick) continue;
    total += count;
    if (last / kLimitBucketUs >= tick / kLimitBucketUs) {
      in_this_minute += count;
    } else {
      next.data += rest.substr(0, 2 * kTimeBytes);
    }
  }
  if (total >= definition_.policy.hourly_limit) return false;
  append_time(next.data, tick);
  append_time(next.data, in_this_minute + 1);
  state_.put(Kind::kLimit, {}, next);
  return true;
}

void Notifier::suppress(FiringRecord& record, const Moment& at) {
  Entry summary =
      state_.find(Kind::kSummary).value_or(Entry{.firing = {at.tick, derived_id(Firing::Kind::kSummary, record.firing.id)}});
  record.firing.state = Firing::State::kSuppressed;
  record.firing.reported_in = summary.firing.id;
  finish(record, at);
  if (summary.count < kSummaryRowsMax)
    state_.put(Kind::kExample, std::to_string(summary.count), {.firing = record.key(), .data = row_record_bytes(record, 1)});
  ++summary.count;
  timers_.erase({summary.time, Kind::kSummary, {}});
  summary.time = std::min(at.tick + kSummaryQuietUs, summary.firing.appeared + kLimitPeriodUs);
  if (const std::optional<TimestampUs> last = find_metadata(metadata_, kLastSummaryKey))
    summary.time = std::max(summary.time, std::min(*last, at.tick) + kLimitPeriodUs);
  timers_.insert({summary.time, Kind::kSummary, {}});
  state_.put(Kind::kSummary, {}, summary);
}

void Notifier::send_summary(const Moment& at) {
  const std::optional<Entry> summary = state_.take(Kind::kSummary);
  WEIR_ASSERT(summary, definition_.name);
  FiringRecord record;
  Report report{.dedup_key = fmt::format("{:016x}", summary->firing.id)};
  while (const std::optional<Entry> example = state_.take(Kind::kExample, std::to_string(report.rows.size()))) {
    const FiringRecord suppressed = parse_record(example->firing, example->data);
    if (report.rows.empty())
      record = derived_record(Firing::Kind::kSummary, suppressed, static_cast<uint64_t>(summary->count), at.tick);
    report.rows.push_back(current_columns(suppressed));
  }
  WEIR_ASSERT(record.firing.id == summary->firing.id, definition_.name);
  put_metadata(metadata_, kLastSummaryKey, at.tick);
  send(record, report, at);
}

void Notifier::send(FiringRecord& record, const Report& report, const Moment& at, const FiringRecord* unreached) {
  Firing& firing = record.firing;
  firing.updated_at = at.now;
  Firing shown = firing;
  shown.alert = definition_.name;
  shown.row = current_columns(record);
  std::vector<Draft> drafts = messages_of(definition_, shown, report);
  if (unreached != nullptr)
    std::erase_if(drafts, [&](const Draft& draft) { return has_failed_for(*unreached, receiver_of(draft.message)); });
  if (definition_.policy.sends_resolved) {
    record.dedup_key = report.dedup_key;
    record.sequence = find_metadata(metadata_, kSequenceKey).value_or(0) + 1;
    put_metadata(metadata_, kSequenceKey, record.sequence);
  }
  firing.state = drafts.empty() ? Firing::State::kSent : Firing::State::kPending;
  if (drafts.empty() && firing.kind != Firing::Kind::kFiring) {
    firing.state = Firing::State::kFailed;
    firing.last_error = firing.kind == Firing::Kind::kSummary ? "not sent, because every receiver depends on a column"
                                                              : "not sent, because the firing was not delivered";
  }
  record.deliveries.assign(drafts.size(), {.has_headers = true});
  for (size_t i = 0; i < drafts.size(); ++i) {
    firing.messages.push_back(std::move(drafts[i].message));
    if (drafts[i].failure) complete_message(record, i, drafts[i].failure, at.now);
  }
  finish(record, at);
}

void Notifier::finish(const FiringRecord& record, const Moment& at) {
  if (observer_ != nullptr) {
    firings_.erase_waiting(record.key());
    return observer_->on_outcome(firings_.to_firing(record), record.deliveries);
  }
  firings_.put(record);
  if (record.is_open()) outbox_.add(record.key(), at.epoch);
}

}  // namespace weir::alert
