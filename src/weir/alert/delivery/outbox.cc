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

std::vector<size_t> pending_messages(const FiringRecord& record) {
  std::vector<size_t> numbers;
  for (size_t i = 0; i < record.deliveries.size(); ++i) {
    if (!record.deliveries[i].is_complete) numbers.push_back(i);
  }
  return numbers;
}

// The firing's error lists all receivers that may or may not have their message.
void note_unknown_outcome(Firing& firing, const Message& message) {
  if (firing.state == Firing::State::kFailed) return;
  firing.last_error = firing.state == Firing::State::kUnknown ? firing.last_error + ", " : std::string(kNotRepeated);
  firing.last_error += message.is_email ? message.to : "the webhook of message " + message.id;  // a URL may be secret
  firing.state = Firing::State::kUnknown;
}

// Completes a message that the receiver may or may not have.
void skip_message(FiringRecord& record, size_t number, TimestampUs now) {
  record.deliveries[number].is_unknown = true;
  note_unknown_outcome(record.firing, record.firing.messages[number]);
  complete_message(record, number, std::nullopt, now);
}

// It retains its error and the time of its failure.
void withdraw_kept_message(Delivery& delivery) {
  delivery.has_failed = delivery.has_headers = false;
  delivery.is_withdrawn = true;
}

// Derives the state of a firing from its messages, after some of them have ceased to be failed.
void update_state(FiringRecord& record) {
  Firing& firing = record.firing;
  firing.state = record.is_open() ? Firing::State::kPending : Firing::State::kWithdrawn;
  if (record.is_open()) firing.last_error.clear();
  for (size_t i = 0; i < record.deliveries.size(); ++i) {
    if (record.deliveries[i].is_unknown) note_unknown_outcome(firing, firing.messages[i]);
    if (!record.deliveries[i].has_failed) continue;
    firing.state = Firing::State::kFailed;
    firing.last_error = record.deliveries[i].error;
  }
}

}  // namespace

std::string sequence_name(const FiringRecord& record, size_t number) {
  return record.dedup_key + std::string(receiver_of(record.firing.messages[number]));
}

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

void keep_failed_message(FiringRecord& record, size_t number, const std::string& failure, TimestampUs now) {
  complete_message(record, number, failure, now);
  record.deliveries[number].has_headers = true;
}

bool is_wholly_withdrawn(const FiringRecord& record) {
  return record.firing.state == Firing::State::kWithdrawn && std::ranges::all_of(record.deliveries, &Delivery::is_withdrawn);
}

void Outbox::add(const FiringRecord& record, uint64_t epoch) {
  uncommitted_.push_back({epoch, record.key(), pending_messages(record)});
}

void Outbox::resend(FiringRecord& record, std::vector<size_t> wanted, const std::vector<size_t>& obsolete, TimestampUs since,
                    uint64_t epoch) {
  for (const size_t number : obsolete) withdraw_kept_message(record.deliveries[number]);
  for (const size_t number : wanted) {
    WEIR_ASSERT(record.deliveries[number].is_kept(), record.firing.id);
    record.deliveries[number] = {.has_headers = true, .attempts = record.deliveries[number].attempts};
  }
  update_state(record);
  record.firing.updated_at = since;
  firings_.put(record);
  if (!wanted.empty()) uncommitted_.push_back({epoch, record.key(), std::move(wanted)});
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
    if (record.deliveries[i].is_kept()) withdraw_kept_message(record.deliveries[i]);
    if (record.deliveries[i].is_complete) continue;
    record.deliveries[i].is_withdrawn = true;
    complete_message(record, i, std::nullopt, now);
    leave_sequence(record, i);
    forget_failure(record, i);
  }
  ready_signal_.notify_all();
  return true;
}

void Outbox::on_durable(uint64_t epoch) {
  for (; !uncommitted_.empty() && uncommitted_.front().epoch <= epoch; uncommitted_.pop_front()) {
    // The firing may have been withdrawn.
    if (const auto record = firings_.find_open(uncommitted_.front().key, false)) release(*record, uncommitted_.front().messages);
  }
}

void Outbox::on_restored() {
  ready_.clear();
  sequences_.clear();
  first_failures_.clear();
  failing_times_.clear();
  const std::vector<FiringKey> keys = firings_.pending_keys();
  hold_ = {};
  std::vector<std::pair<int64_t, size_t>> order;
  for (size_t i = 0; i < keys.size(); ++i) order.emplace_back(firings_.find_open(keys[i], false)->sequence, i);
  std::ranges::sort(order);
  for (const auto& [sequence, i] : order) {
    const FiringRecord record = *firings_.find_open(keys[i], false);
    release(record, pending_messages(record));
  }
}

void Outbox::release(const FiringRecord& record, const std::vector<size_t>& messages) {
  for (const size_t i : messages) {
    // The time of the first failure is not stored.
    if (!record.deliveries[i].error.empty()) note_failure(record, i, record.firing.updated_at);
    if (!record.dedup_key.empty()) {
      std::vector<MessageRef>& sequence = sequences_[sequence_name(record, i)];
      sequence.push_back({record.key(), i});
      if (sequence.size() > 1) continue;
    }
    ready_.push_back({record.key(), i});
  }
  ready_signal_.notify_all();
}

void Outbox::note_failure(const FiringRecord& record, size_t number, TimestampUs at) {
  if (first_failures_.try_emplace({record.firing.id, number}, at).second) failing_times_.insert(at);
}

void Outbox::forget_failure(const FiringRecord& record, size_t number) {
  const auto failure = first_failures_.extract({record.firing.id, number});
  if (!failure.empty()) failing_times_.erase(failing_times_.find(failure.mapped()));
}

void Outbox::store(const FiringRecord& record, size_t number) {
  firings_.put(record);
  has_changed_ = true;
  if (record.deliveries[number].is_complete) {
    leave_sequence(record, number);
    forget_failure(record, number);
  }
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

// The webhook that has replaced that of a message. It must have the same body, because another receiver may be meant to get less.
// Positions shift when a webhook is added or removed, so they count only if none is.
std::vector<Message>::iterator Outbox::successor_of(const FiringRecord& record, size_t number,
                                                    std::vector<Message>& current) const {
  const std::vector<Message>& stored = record.firing.messages;
  const Message& message = stored[number];
  const auto has_same_body = [&](const Message& one) {
    return one.has_default_body == message.has_default_body && (one.has_default_body || one.body == message.body);
  };
  const std::vector<Draft> drafts = messages_of(definition_, firings_.to_firing(record));
  const auto is_new = [&](const Message& one) { return !std::ranges::contains(stored, one.to, &Message::to); };
  const auto is_candidate = [&](const Message& one) {
    return is_new(one) && std::ranges::any_of(drafts, [&](const Draft& draft) {
             return !draft.failure && draft.message.to == one.to && has_same_body(draft.message);
           });
  };
  const auto is_gone = [&](const Message& one) { return !one.is_email && !std::ranges::contains(current, one.to, &Message::to); };
  const auto rivals = std::ranges::count_if(stored, [&](const Message& one) { return is_gone(one) && has_same_body(one); });
  // Every default body has the whole row, so it does not tell which webhook was removed.
  const auto replaced = message.has_default_body ? std::ranges::count_if(stored, is_gone) : rivals;
  const auto added =
      message.has_default_body ? std::ranges::count_if(current, is_new) : std::ranges::count_if(current, is_candidate);
  if (replaced != added) return current.end();
  return std::ranges::find_if(current, [&](const Message& one) {
    return is_candidate(one) && (replaced == 1 || receiver_of(one) == receiver_of(message));
  });
}

Message Outbox::message(const FiringRecord& record, size_t number) const {
  Message message = record.firing.messages[number];
  if (message.is_email) return message;
  const bool has_headers = record.deliveries[number].has_headers;
  std::vector<Message> current = webhooks_of(definition_, firings_.to_firing(record));
  // Among several webhooks with the same URL, prefer the one in the same position.
  std::ranges::rotate(current, std::ranges::find(current, receiver_of(message), &receiver_of));
  auto same = std::ranges::find_if(current, [&](const Message& one) {
    return one.to == message.to || (!has_headers && receiver_of(one) == receiver_of(message) &&
                                    parts_of(one.to).origin() == parts_of(message.to).origin());
  });
  const bool is_corrected = same == current.end();
  if (is_corrected) same = successor_of(record, number, current);
  if (same == current.end()) return message;
  if (is_corrected) message.to = same->to;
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

bool Outbox::record_attempt(const MessageRef& ref, const SendOutcome& outcome, TimestampUs now) {
  FiringRecord record = open_record(ref);
  Firing& firing = record.firing;
  Delivery& delivery = record.deliveries[ref.message];
  if (!outcome.is_postponed) firing.attempts = std::max(firing.attempts, ++delivery.attempts);
  delivery.is_sending = false;
  delivery.error = outcome.reason;
  if (outcome.kind == SendOutcome::Kind::kSent && !firing.messages[ref.message].is_email)
    firing.messages[ref.message].to = message(record, ref.message).to;
  if (outcome.kind == SendOutcome::Kind::kSent) {
    complete_message(record, ref.message, std::nullopt, now);
  } else if (outcome.kind == SendOutcome::Kind::kRejected) {
    keep_failed_message(record, ref.message, outcome.reason, now);
  } else if (outcome.is_in_doubt && firing.messages[ref.message].skips_on_doubt) {
    skip_message(record, ref.message, now);
  } else if (is_past_retry_time(firing, outcome, now)) {
    keep_failed_message(record, ref.message, expiry_reason(outcome), now);
  } else {
    if (firing.state == Firing::State::kPending) firing.last_error = outcome.reason;
    note_failure(record, ref.message, now);
  }
  store(record, ref.message);
  return delivery.is_complete;
}

bool Outbox::fail_if_expired(const MessageRef& ref, const SendOutcome& outcome, TimestampUs now) {
  if (!is_wanted(ref)) return true;
  FiringRecord record = open_record(ref);
  if (!is_past_retry_time(record.firing, outcome, now)) return false;
  keep_failed_message(record, ref.message, expiry_reason(outcome), now);
  store(record, ref.message);
  return true;
}

}  // namespace weir::alert
