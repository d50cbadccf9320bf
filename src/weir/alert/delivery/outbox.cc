#include "weir/alert/delivery/outbox.h"

#include <algorithm>
#include <utility>

#include "weir/alert/delivery/messages.h"
#include "weir/alert/delivery/transfer.h"
#include "weir/base/assert.h"

namespace weir::alert {
namespace {

constexpr std::string_view kNotRepeated = "not sent again, because it may already have reached ";

bool is_past_retry_time(const Firing& firing, const SendOutcome& outcome, TimestampUs now) {
  return std::chrono::microseconds(now - firing.updated_at) > outcome.retry_time;
}

std::string expiry_reason(const SendOutcome& outcome) {
  const auto days = outcome.retry_time.count();
  return "delivery failed for " + (days == 1 ? "24 hours" : std::to_string(days) + " days") + ": " + outcome.reason;
}

std::string sequence_name(const FiringRecord& record, size_t number) {
  return record.dedup_key + std::string(receiver_of(record.firing.messages[number]));
}

// Completes a message that the receiver may or may not have. The firing's error lists all such receivers.
void skip_message(FiringRecord& record, size_t number, TimestampUs now) {
  Firing& firing = record.firing;
  const Message& message = firing.messages[number];
  record.deliveries[number].is_unknown = true;
  if (firing.state != Firing::State::kFailed) {
    firing.last_error = firing.state == Firing::State::kUnknown ? firing.last_error + ", " : std::string(kNotRepeated);
    firing.last_error += message.is_email ? message.to : "the webhook of message " + message.id;  // a URL may be secret
    firing.state = Firing::State::kUnknown;
  }
  complete_message(record, number, std::nullopt, now);
}

}  // namespace

void complete_message(FiringRecord& record, size_t number, const std::optional<std::string>& failure, TimestampUs now) {
  Firing& firing = record.firing;
  record.deliveries[number].is_complete = true;
  record.deliveries[number].has_headers = false;
  record.deliveries[number].completed_at = now;
  record.deliveries[number].error = failure.value_or("");
  // One failed message fails the firing, whatever the outcome of the others.
  if (failure) {
    record.deliveries[number].has_failed = true;
    firing.state = Firing::State::kFailed;
    firing.last_error = *failure;
  }
  if (record.is_open()) return;
  if (firing.state == Firing::State::kPending) firing.state = Firing::State::kSent;
  firing.updated_at = now;
}

bool is_wholly_withdrawn(const FiringRecord& record) {
  return record.firing.state == Firing::State::kWithdrawn && std::ranges::all_of(record.deliveries, &Delivery::is_withdrawn);
}

void Outbox::on_progress(const CatchUpHold::Progress& at) {
  if (!definition_.policy.withdraws_on_resolve) return;
  hold_.update(at);
  if (!is_held() && !ready_.empty()) ready_signal_.notify_all();
}

bool Outbox::is_wanted(const MessageRef& ref) const {
  return !stopped_.contains(ref.firing.id) && firings_.find_open(ref.firing, false);
}

bool Outbox::withdraw(FiringRecord& record, TimestampUs now) {
  if (std::ranges::any_of(record.deliveries, &Delivery::is_sending)) {
    stop_sending(record.key());
    return false;
  }
  stopped_.erase(record.firing.id);
  record.firing.state = Firing::State::kWithdrawn;
  record.firing.updated_at = now;
  record.is_held = false;
  for (size_t i = 0; i < record.deliveries.size(); ++i) {
    if (record.deliveries[i].is_complete) continue;
    record.deliveries[i].is_withdrawn = true;
    complete_message(record, i, std::nullopt, now);
    leave_sequence(record, i);
  }
  ready_signal_.notify_all();
  return true;
}

void Outbox::on_durable(uint64_t epoch) {
  for (; !uncommitted_.empty() && uncommitted_.front().epoch <= epoch; uncommitted_.pop_front())
    release(uncommitted_.front().key);
}

void Outbox::on_restored() {
  ready_.clear();
  sequences_.clear();
  const std::vector<FiringKey> keys = firings_.pending_keys();
  hold_ = {};
  std::vector<std::pair<int64_t, size_t>> order;
  for (size_t i = 0; i < keys.size(); ++i) order.emplace_back(firings_.find_open(keys[i], false)->sequence, i);
  std::ranges::sort(order);
  for (const auto& [sequence, i] : order) release(keys[i]);
}

void Outbox::release(const FiringKey& key) {
  const auto record = firings_.find_open(key, false);
  if (!record) return;  // withdrawn
  for (size_t i = 0; i < record->deliveries.size(); ++i) {
    if (record->deliveries[i].is_complete) continue;
    if (!record->dedup_key.empty()) {
      std::vector<MessageRef>& sequence = sequences_[sequence_name(*record, i)];
      sequence.push_back({key, i});
      if (sequence.size() > 1) continue;
    }
    ready_.push_back({key, i});
  }
  ready_signal_.notify_all();
}

void Outbox::store(const FiringRecord& record, size_t number) {
  firings_.put(record);
  has_changed_ = true;
  if (record.deliveries[number].is_complete) leave_sequence(record, number);
  if (!record.is_open()) stopped_.erase(record.firing.id);
}

void Outbox::leave_sequence(const FiringRecord& record, size_t number) {
  const auto found = record.dedup_key.empty() ? sequences_.end() : sequences_.find(sequence_name(record, number));
  if (found == sequences_.end()) return;
  const bool was_released = found->second.front().firing == record.key();
  std::erase_if(found->second, [&](const MessageRef& ref) { return ref.firing == record.key(); });
  if (found->second.empty()) {
    sequences_.erase(found);
  } else if (was_released) {
    ready_.push_back(found->second.front());
  }
}

std::optional<Outbox::MessageRef> Outbox::next() {
  if (is_held() || ready_.empty()) return std::nullopt;
  const MessageRef ref = ready_.front();
  ready_.pop_front();
  return ref;
}

FiringRecord Outbox::open_record(const MessageRef& ref) const {
  std::optional<FiringRecord> record = firings_.find_open(ref.firing);
  WEIR_ASSERT(record && !record->deliveries[ref.message].is_complete, ref.firing.id);
  return *std::move(record);
}

Message Outbox::message(const MessageRef& ref) const { return message(open_record(ref), ref.message); }

Message Outbox::message(const FiringRecord& record, size_t number) const {
  Message message = record.firing.messages[number];
  if (message.is_email) return message;
  const bool has_headers = record.deliveries[number].has_headers;
  std::vector<Message> current = webhooks_of(definition_, firings_.to_firing(record));
  // Among several webhooks with the same URL, prefer the one in the same position.
  std::ranges::rotate(current, std::ranges::find(current, message.id, &Message::id));
  const auto same = std::ranges::find_if(current, [&](const Message& one) {
    return one.to == message.to ||
           (!has_headers && one.id == message.id && parts_of(one.to).origin() == parts_of(message.to).origin());
  });
  if (same == current.end()) return message;
  // The body has already been built, so it keeps its content type.
  if (has_headers) {
    std::erase_if(same->headers, [](const auto& header) { return is_content_type(header.first); });
    std::ranges::copy_if(message.headers, std::back_inserter(same->headers),
                         [](const auto& header) { return is_content_type(header.first); });
  }
  message.headers = std::move(same->headers);
  return message;
}

void Outbox::set_sending(const MessageRef& ref, bool is_sending) {
  FiringRecord record = open_record(ref);
  record.deliveries[ref.message].is_sending = is_sending;
  store(record, ref.message);
}

bool Outbox::resolve_doubt(const MessageRef& ref, TimestampUs now) {
  if (const auto head = firings_.find_open(ref.firing, false); !head || !head->deliveries[ref.message].is_sending)
    return head.has_value();
  FiringRecord record = open_record(ref);
  Delivery& delivery = record.deliveries[ref.message];
  delivery.is_sending = false;
  record.firing.attempts = std::max(record.firing.attempts, ++delivery.attempts);
  if (record.firing.messages[ref.message].skips_on_doubt) skip_message(record, ref.message, now);
  store(record, ref.message);
  return !delivery.is_complete;
}

bool Outbox::is_expired(const MessageRef& ref, const SendOutcome& outcome, TimestampUs now) const {
  const auto record = firings_.find_open(ref.firing, false);
  return !record || is_past_retry_time(record->firing, outcome, now);
}

bool Outbox::record_attempt(const MessageRef& ref, const SendOutcome& outcome, TimestampUs now) {
  FiringRecord record = open_record(ref);
  Firing& firing = record.firing;
  Delivery& delivery = record.deliveries[ref.message];
  if (!outcome.is_postponed) firing.attempts = std::max(firing.attempts, ++delivery.attempts);
  delivery.is_sending = false;
  delivery.error = outcome.reason;
  if (outcome.kind == SendOutcome::Kind::kSent) {
    complete_message(record, ref.message, std::nullopt, now);
  } else if (outcome.kind == SendOutcome::Kind::kRejected) {
    complete_message(record, ref.message, outcome.reason, now);
  } else if (outcome.is_in_doubt && firing.messages[ref.message].skips_on_doubt) {
    skip_message(record, ref.message, now);
  } else if (is_past_retry_time(firing, outcome, now)) {
    complete_message(record, ref.message, expiry_reason(outcome), now);
  } else if (firing.state == Firing::State::kPending) {
    firing.last_error = outcome.reason;
  }
  store(record, ref.message);
  return delivery.is_complete;
}

void Outbox::fail_expired(const MessageRef& ref, const SendOutcome& outcome, TimestampUs now) {
  if (!is_wanted(ref)) return;
  FiringRecord record = open_record(ref);
  complete_message(record, ref.message, expiry_reason(outcome), now);
  store(record, ref.message);
}

}  // namespace weir::alert
