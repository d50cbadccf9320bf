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
constexpr const char* kFiringNotDelivered = "not sent, because the firing was not delivered";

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

// The delivery of `record` to the receiver of `message`; that of a new message if there is none.
Delivery delivery_to(const FiringRecord* record, const Message& message) {
  for (size_t i = 0; record != nullptr && i < record->deliveries.size(); ++i) {
    if (receiver_of(record->firing.messages[i]) == receiver_of(message)) return record->deliveries[i];
  }
  return {};
}

}  // namespace

Notifier::Notifier(const Definition& definition, KeyTracker& tracker, FiringStore& firings, Outbox& outbox,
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
  for (const Kind kind : {Kind::kHeld, Kind::kWatched, Kind::kOpen}) {
    for (std::string& key : state_.names(kind)) timers_.insert({streams::kNoTime, Kind::kHeld, std::move(key)});
  }
  tracks_keys_ = !timers_.empty();
  for (const Kind kind : {Kind::kGroup, Kind::kSummary}) {
    for (const std::string& name : state_.names(kind)) timers_.insert({state_.find(kind, name)->time, kind, name});
  }
  if (definition_.policy.withdraws_on_resolve && !firings_.is_empty()) timers_.insert({streams::kNoTime, Kind::kWatched, {}});
  schedule_withdrawals();
  schedule_resend();
  if (definition_.policy.reminder_us == 0) return;
  for (const std::string& name : state_.names(Kind::kIncident))
    timers_.insert({reminder_time(*state_.find(Kind::kIncident, name)), Kind::kIncident, name});
}

std::optional<TimestampUs> Notifier::next_timer() const {
  return timers_.empty() ? std::nullopt : std::optional(timers_.begin()->time);
}

void Notifier::expire_timers(const Moment& at) {
  for (size_t i = 0; i < kNotifierTimersMax && !timers_.empty() && timers_.begin()->time <= at.tick; ++i) {
    const Timer timer = std::move(timers_.extract(timers_.begin()).value());
    if (timer.kind == Kind::kGroup) return flush_group(timer.name, at);  // a large group fills a step
    if (timer.kind == Kind::kSummary) return send_summary(at);
    if (timer.kind == Kind::kIncident) return remind(timer.name, at);
    if (timer.kind == Kind::kWatched) return watch_pending(at);
    if (timer.kind == Kind::kResend) return continue_resend(at);
    timer.kind == Kind::kWithdrawn ? withdraw(parse_firing_key(timer.name), at) : check(timer.name, at);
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
  if (definition_.policy.withdraws_on_resolve && tracker_.stores_rows()) track(Kind::kWatched, key, member.record.key());
  if (definition_.policy.group_wait_us > 0) return enqueue(std::move(member), at);
  const std::string dedup_key = has_incidents() ? dedup_key_of(definition_, current_columns(member.record)) : "";
  std::vector<Member> members;
  members.push_back(std::move(member));
  notify(members, dedup_key, at);
}

void Notifier::track(Kind kind, const std::string& key, const FiringKey& firing) {
  if (definition_.row_key)
    state_.put(kind, NotifierState::row_subject(firing), {.count = 1, .firing = firing, .data = key});
  else
    state_.put(kind, key, {.firing = firing});
  tracks_keys_ = true;
}

std::string Notifier::tracked_row(const std::string& subject, const Entry& entry) const {
  return entry.count == 0 ? tracker_.row_of(subject) : tracker_.row_of(entry.data, entry.firing);
}

void Notifier::on_changed(const KeyTracker::ChangedKey& changed, const Moment& at) {
  for (const FiringKey& firing : changed.removed) check(NotifierState::row_subject(firing), at);
  if (changed.row.empty()) check(changed.key, at);
}

void Notifier::check(const std::string& subject, const Moment& at) {
  if (!tracks_keys_) return;
  check_hold(subject, at);
  if (const std::optional<Entry> watched = state_.find(Kind::kWatched, subject);
      watched && tracked_row(subject, *watched).empty()) {
    state_.take(Kind::kWatched, subject);
    // The message of a group is also about other rows.
    const std::optional<FiringRecord> record = firings_.find_open(watched->firing, false);
    if (definition_.policy.withdraws_on_resolve && record && record->firing.count == 1) withdraw(watched->firing, at);
  }
  if (tracker_.row_of(subject).empty()) resolve(subject, at);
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
    WEIR_ASSERT(queued, group, i);
    std::optional<FiringRecord> record = firings_.find_open(queued->firing);
    if (!record) continue;  // withdrawn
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
  if (has_incidents() && tracker_.stores_rows()) open_incident(members, dedup_key);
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
  if (definition_.policy.reminder_us > 0) timers_.insert({reminder_time(incident), Kind::kIncident, dedup_key});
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
  if (had_one_message && is_wholly_withdrawn(*sent)) return;
  send(record, {.origin = &origin.firing, .dedup_key = dedup_key}, at, had_one_message ? &*sent : nullptr);
}

TimestampUs Notifier::reminder_time(const Entry& incident) const {
  const TimestampUs last = incident.time != 0 ? incident.time : parse_record(incident.firing, incident.data).firing.due;
  return last + round_up_to_ticks(definition_.policy.reminder_us);
}

void Notifier::remind(const std::string& dedup_key, const Moment& at) {
  std::optional<Entry> incident = state_.find(Kind::kIncident, dedup_key);
  if (!incident || reminder_time(*incident) > at.tick) return;  // the timer of an earlier incident
  const int64_t interval_us = round_up_to_ticks(definition_.policy.reminder_us);
  timers_.insert({at.tick + interval_us, Kind::kIncident, dedup_key});
  const FiringRecord origin = parse_record(incident->firing, incident->data);
  const auto reminder_key = [&](TimestampUs tick) {
    return FiringKey{tick, firing_id(name_of(Firing::Kind::kReminder), 0, std::to_string(origin.firing.id), tick)};
  };
  // Reminders do not pile up while their receiver is unavailable, or while the alert catches up.
  const std::optional<FiringRecord> last = firings_.find(incident->time == 0 ? incident->firing : reminder_key(incident->time));
  if (last && (last->is_open() || at.now < last->firing.updated_at + interval_us / 2)) return;
  if (last && incident->time == 0 && origin.firing.count == 1 && is_wholly_withdrawn(*last)) return;
  FiringRecord record = derived_record(Firing::Kind::kReminder, origin, static_cast<uint64_t>(incident->count), at.tick);
  record.firing.id = reminder_key(at.tick).id;
  const std::optional<std::string> key = converted_key(current_columns(origin), definition_);
  if (std::string row = key ? tracker_.notified_row(*key) : ""; !row.empty())
    set_row(record, std::move(row), *definition_.plan->schema);
  if (is_silenced(record, at.now) || !try_count_message(at.tick)) return;
  incident->time = at.tick;
  state_.put(Kind::kIncident, dedup_key, *incident);
  send(record, {.origin = &origin.firing, .dedup_key = dedup_key}, at);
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
  std::erase_if(drafts, [&](const Draft& draft) {
    const Delivery earlier = delivery_to(unreached, draft.message);
    return earlier.is_withdrawn || (earlier.has_failed && !earlier.is_kept());
  });
  if (definition_.policy.sends_resolved) {
    record.dedup_key = report.dedup_key;
    record.sequence = find_metadata(metadata_, kSequenceKey).value_or(0) + 1;
    put_metadata(metadata_, kSequenceKey, record.sequence);
  }
  firing.state = drafts.empty() ? Firing::State::kSent : Firing::State::kPending;
  if (drafts.empty() && firing.kind != Firing::Kind::kFiring && firing.kind != Firing::Kind::kReminder) {
    firing.state = Firing::State::kFailed;
    firing.last_error =
        firing.kind == Firing::Kind::kSummary ? "not sent, because every receiver depends on a column" : kFiringNotDelivered;
  }
  record.deliveries.assign(drafts.size(), {.has_headers = true});
  for (size_t i = 0; i < drafts.size(); ++i) {
    firing.messages.push_back(std::move(drafts[i].message));
    const Delivery earlier = delivery_to(unreached, firing.messages[i]);
    if (drafts[i].failure) {
      complete_message(record, i, drafts[i].failure, at.now);
    } else if (earlier.is_kept()) {
      // A RESEND that has yet to be applied to the firing also covers its resolution.
      keep_failed_message(record, i, kFiringNotDelivered, is_resent(earlier) ? resent_us_ : at.now);
    }
  }
  finish(record, at);
}

void Notifier::finish(const FiringRecord& record, const Moment& at) {
  if (observer_ != nullptr && !(keeps_pending_ && (record.is_open() || record.firing.state == Firing::State::kWithdrawn))) {
    firings_.erase_waiting(record.key());
    return observer_->on_outcome(firings_.to_firing(record), record.deliveries);
  }
  firings_.put(record);
  if (record.is_open()) outbox_.add(record, at.epoch);
}

}  // namespace weir::alert
