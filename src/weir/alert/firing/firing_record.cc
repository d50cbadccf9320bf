#include "weir/alert/firing/firing_record.h"

#include <utility>

#include "weir/alert/delivery/template.h"
#include "weir/alert/firing/evidence_store.h"
#include "weir/alert/tick.h"
#include "weir/base/assert.h"
#include "weir/base/reader.h"
#include "weir/base/writer.h"
#include "weir/columnar/row.h"

namespace weir::alert {
namespace {

constexpr uint8_t kIsEmail = 1;
constexpr uint8_t kIsComplete = 2;
constexpr uint8_t kHasHeaders = 4;
constexpr uint8_t kHasDefaultBody = 8;
constexpr uint8_t kHasHtml = 16;
constexpr uint8_t kHasFailed = 32;
constexpr uint8_t kIsSending = 64;
constexpr uint8_t kSkipsOnDoubt = 128;
// The flags of the extension.
constexpr int8_t kIsLive = 1;
constexpr int8_t kHasNotifierFields = 2;
// The flags of a message's outcome.
constexpr uint8_t kOutcomeFailed = 1;
constexpr uint8_t kOutcomeUnknown = 2;
constexpr uint8_t kOutcomeWithdrawn = 4;

void add_count(Writer& writer, size_t count) { writer.unsigned_varint(static_cast<uint32_t>(count)); }
void add_text(Writer& writer, std::string_view text) {
  add_count(writer, text.size());
  writer.bytes(as_bytes(text));
}
std::string_view take_text(Reader& reader) {
  const uint32_t size = reader.unsigned_varint();
  return as_text(reader.bytes(size));
}

void add_schema(Writer& writer, const columnar::SchemaPtr& schema) {
  add_count(writer, schema == nullptr ? 0 : schema->fields.size());
  if (schema == nullptr) return;
  for (const columnar::Field& field : schema->fields) {
    add_text(writer, field.name);
    writer.i8(static_cast<int8_t>(field.type.kind));
    writer.i8(static_cast<int8_t>(field.type.element));
  }
}

columnar::SchemaPtr take_schema(Reader& reader) {
  columnar::Schema schema;
  for (uint32_t left = reader.unsigned_varint(); left > 0 && !reader.failed(); --left) {
    columnar::Field& field = schema.fields.emplace_back();
    field.name = take_text(reader);
    field.type.kind = static_cast<columnar::TypeKind>(reader.i8());
    field.type.element = static_cast<columnar::TypeKind>(reader.i8());
  }
  return schema.fields.empty() ? nullptr : std::make_shared<const columnar::Schema>(std::move(schema));
}

void add_extension(Writer& writer, const FiringRecord& record) {
  const Firing& firing = record.firing;
  const bool has_notifier_fields = firing.kind != Firing::Kind::kFiring || firing.count != 1 || firing.reported_in != 0 ||
                                   firing.resolved_at != 0 || record.is_held || record.sequence != 0;
  writer.i8(static_cast<int8_t>((record.is_live ? kIsLive : 0) | (has_notifier_fields ? kHasNotifierFields : 0)));
  if (has_notifier_fields) {
    writer.i8(static_cast<int8_t>(firing.kind == Firing::Kind::kReminder ? Firing::Kind::kFiring : firing.kind));
    writer.i8(record.is_held ? 1 : 0);
    for (const int64_t number :
         {static_cast<int64_t>(firing.count), static_cast<int64_t>(firing.reported_in), firing.resolved_at, record.sequence})
      writer.varlong(number);
    add_text(writer, record.dedup_key);
  }
  add_schema(writer, record.schema);
  for (size_t i = 0; i < firing.messages.size(); ++i) {
    const Delivery& delivery = record.deliveries[i];
    writer.unsigned_varint(delivery.attempts);
    if (!delivery.has_headers) continue;
    add_count(writer, firing.messages[i].headers.size());
    for (const auto& [name, value] : firing.messages[i].headers) {
      add_text(writer, name);
      add_text(writer, value);
    }
  }
  add_count(writer, firing.topics.size());
  for (const std::string& topic : firing.topics) add_text(writer, topic);
  if (firing.topics.size() < 2) return;
  for (const Evidence& evidence : firing.evidence) writer.unsigned_varint(evidence.topic);
}

void take_extension(Reader& reader, FiringRecord& record) {
  Firing& firing = record.firing;
  const int8_t flags = reader.i8();
  record.is_live = (flags & kIsLive) != 0;
  if ((flags & kHasNotifierFields) != 0) {
    firing.kind = static_cast<Firing::Kind>(reader.i8());
    record.is_held = reader.i8() != 0;
    firing.count = static_cast<uint64_t>(reader.varlong());
    firing.reported_in = static_cast<uint64_t>(reader.varlong());
    firing.resolved_at = reader.varlong();
    record.sequence = reader.varlong();
    record.dedup_key = take_text(reader);
  }
  record.schema = take_schema(reader);
  for (size_t i = 0; i < firing.messages.size(); ++i) {
    Delivery& delivery = record.deliveries[i];
    delivery.attempts = reader.unsigned_varint();
    for (uint32_t left = delivery.has_headers ? reader.unsigned_varint() : 0; left > 0 && !reader.failed(); --left) {
      auto& [name, value] = firing.messages[i].headers.emplace_back();
      name = take_text(reader);
      value = take_text(reader);
    }
  }
}

// The topics are kept only if the evidence, whose stored form is `records`, was decoded.
void take_topics(Reader& reader, Firing& firing, std::string_view records) {
  if (firing.evidence.empty()) {
    const uint32_t topics = reader.unsigned_varint();
    for (uint32_t left = topics; left > 0 && !reader.failed(); --left) take_text(reader);
    for (size_t left = topics < 2 ? 0 : parse_evidence(records).size(); left > 0; --left) (void)reader.unsigned_varint();
    return;
  }
  for (uint32_t left = reader.unsigned_varint(); left > 0 && !reader.failed(); --left)
    firing.topics.emplace_back(take_text(reader));
  if (firing.topics.size() < 2) return;
  for (Evidence& evidence : firing.evidence) evidence.topic = reader.unsigned_varint();
}

// Release 0.4.0 ignores this part. It has the exact state and kind, because the earlier fields hold only values which that
// release can name.
void add_outcomes(Writer& writer, const FiringRecord& record) {
  writer.i8(static_cast<int8_t>(record.firing.state));
  writer.i8(static_cast<int8_t>(record.firing.kind));
  for (const Delivery& delivery : record.deliveries) {
    writer.integer(static_cast<uint8_t>((delivery.has_failed ? kOutcomeFailed : 0) | (delivery.is_unknown ? kOutcomeUnknown : 0) |
                                        (delivery.is_withdrawn ? kOutcomeWithdrawn : 0)));
    writer.varlong(delivery.completed_at);
    add_text(writer, delivery.error);
  }
}

void take_outcomes(Reader& reader, FiringRecord& record) {
  record.firing.state = static_cast<Firing::State>(reader.i8());
  record.firing.kind = static_cast<Firing::Kind>(reader.i8());
  for (Delivery& delivery : record.deliveries) {
    const auto flags = reader.integer<uint8_t>();
    delivery.has_failed = (flags & kOutcomeFailed) != 0;
    delivery.is_unknown = (flags & kOutcomeUnknown) != 0;
    delivery.is_withdrawn = (flags & kOutcomeWithdrawn) != 0;
    delivery.completed_at = reader.varlong();
    delivery.error = take_text(reader);
  }
}

// A record without the extension stores only the sum of its messages' attempts.
void spread_attempts(FiringRecord& record) {
  if (record.deliveries.empty()) return;
  const auto count = static_cast<uint32_t>(record.deliveries.size());
  record.firing.attempts = (record.firing.attempts + count - 1) / count;
  for (Delivery& delivery : record.deliveries) delivery.attempts = record.firing.attempts;
}

}  // namespace

DeliveryOutcome outcome_of(const FiringRecord& record, size_t message) {
  using enum Firing::State;
  const Delivery& delivery = record.deliveries[message];
  if (!delivery.is_complete) return {kPending, 0};
  const TimestampUs at = delivery.completed_at != 0 ? delivery.completed_at : record.firing.updated_at;
  if (delivery.is_withdrawn) return {kWithdrawn, at};
  if (delivery.has_failed) return {kFailed, at};
  if (delivery.completed_at != 0) return {delivery.is_unknown ? kUnknown : kSent, at};
  // An earlier release stored only the worst outcome of the firing's messages.
  const Firing::State worst = record.firing.state;
  if (worst == kSent || worst == kPending) return {kSent, at};
  return {record.deliveries.size() == 1 ? worst : kUnknown, at};
}

bool began_cooldown(const Firing& firing) {
  using enum Firing::State;
  constexpr Firing::State kWithoutCooldown[] = {kWaiting, kCancelled, kMissed, kSilenced, kWithdrawn};
  return firing.kind == Firing::Kind::kFiring && std::ranges::count(kWithoutCooldown, firing.state) == 0;
}

// A firing must get the same ID after a retry, a crash or a replay, so this hash must never change.
uint64_t firing_id(std::string_view alert, int64_t generation, std::string_view key, TimestampUs appeared) {
  uint64_t id = 0xcbf29ce484222325;
  const auto add = [&](std::string_view bytes) {
    for (const char c : bytes) id = (id ^ static_cast<uint8_t>(c)) * 0x100000001b3;
    id = (id ^ bytes.size()) * 0x100000001b3;
  };
  std::string time;
  append_time(time, appeared);
  add(alert);
  add(key);
  add(time);
  if (generation > 0) add(std::to_string(generation));
  id = (id ^ (id >> 32)) * 0xd6e8feb86659fd93;
  return id ^ (id >> 32);
}

void set_row(FiringRecord& record, std::string row, const columnar::Schema& schema) {
  record.schema = nullptr;
  record.row = std::move(row);
  if (record.row.size() <= kFiringRowBytesMax) return;
  Row values = decode_named_row(std::exchange(record.row, {}), schema);
  columnar::Schema truncated = schema;
  const size_t share = kFiringRowBytesMax / values.size();
  for (size_t i = 0; i < values.size(); ++i) {
    columnar::Value& value = values[i].second;
    const auto* const bytes = std::get_if<std::string>(&value.datum);
    if (bytes == nullptr || bytes->size() <= share) continue;
    // Converting a long value of another type to text would take long itself.
    const std::string_view head = value.type.kind == columnar::TypeKind::kText ? truncate_text(*bytes, share) : "";
    value = {{columnar::TypeKind::kText}, std::string(head) + "…"};
    truncated.fields[i].type = value.type;
  }
  record.schema = std::make_shared<const columnar::Schema>(std::move(truncated));
  columnar::BatchBuilder builder(record.schema);
  for (size_t i = 0; i < values.size(); ++i) builder.column(i).add_value(values[i].second);
  builder.end_row();
  columnar::append_row(record.row, builder.finish(), 0);
}

Row decode_named_row(std::string_view bytes, const columnar::Schema& schema) {
  Result<std::vector<columnar::Value>> values = columnar::read_row(bytes, schema);
  WEIR_ASSERT(values, values.error().message());  // the epoch log verifies what it stores
  Row row;
  for (size_t i = 0; i < values->size(); ++i) row.emplace_back(schema.fields[i].name, std::move((*values)[i]));
  return row;
}

std::string bytes_of(const FiringRecord& record) {
  const Firing& firing = record.firing;
  Writer writer;
  writer.i8(static_cast<int8_t>(firing.state == Firing::State::kWithdrawn ? Firing::State::kCancelled : firing.state));
  writer.i64(firing.due);
  writer.i64(firing.updated_at);
  writer.u32(firing.attempts);
  add_text(writer, firing.last_error);
  add_text(writer, record.row);
  add_text(writer, bytes_of(firing.evidence));
  add_count(writer, firing.messages.size());
  for (size_t i = 0; i < firing.messages.size(); ++i) {
    const Message& message = firing.messages[i];
    const Delivery& delivery = record.deliveries[i];
    writer.integer(static_cast<uint8_t>((message.is_email ? kIsEmail : 0) | (delivery.is_complete ? kIsComplete : 0) |
                                        (delivery.has_headers ? kHasHeaders : 0) |
                                        (message.has_default_body ? kHasDefaultBody : 0) | (message.html.empty() ? 0 : kHasHtml) |
                                        (delivery.has_failed && !record.dedup_key.empty() ? kHasFailed : 0) |
                                        (delivery.is_sending ? kIsSending : 0) | (message.skips_on_doubt ? kSkipsOnDoubt : 0)));
    for (const std::string* text : {&message.id, &message.to, &message.subject, &message.body}) add_text(writer, *text);
    if (!message.html.empty()) add_text(writer, message.html);
  }
  add_extension(writer, record);
  add_outcomes(writer, record);
  return std::string(as_text(writer.view()));
}

FiringRecord parse_record(const FiringKey& key, std::string_view bytes, bool with_details) {
  Reader reader(as_bytes(bytes));
  FiringRecord record;
  Firing& firing = record.firing;
  firing.id = key.id;
  firing.appeared = key.appeared;
  firing.state = static_cast<Firing::State>(reader.i8());
  firing.due = reader.i64();
  firing.updated_at = reader.i64();
  firing.attempts = reader.u32();
  firing.last_error = take_text(reader);
  record.row = take_text(reader);
  const std::string_view evidence = take_text(reader);
  if (with_details) firing.evidence = parse_evidence(evidence);
  for (uint32_t left = reader.unsigned_varint(); left > 0 && !reader.failed(); --left) {
    const auto flags = reader.integer<uint8_t>();
    Message& message = firing.messages.emplace_back();
    message.is_email = (flags & kIsEmail) != 0;
    message.has_default_body = (flags & kHasDefaultBody) != 0;
    message.skips_on_doubt = (flags & kSkipsOnDoubt) != 0;
    record.deliveries.push_back({.is_complete = (flags & kIsComplete) != 0,
                                 .has_headers = (flags & kHasHeaders) != 0,
                                 .has_failed = (flags & kHasFailed) != 0,
                                 .is_sending = (flags & kIsSending) != 0});
    for (std::string* text : {&message.id, &message.to, &message.subject}) *text = take_text(reader);
    const std::string_view body = take_text(reader);
    const std::string_view html = (flags & kHasHtml) != 0 ? take_text(reader) : std::string_view();
    if (with_details) message.body = body;
    if (with_details) message.html = html;
  }
  if (reader.remaining() > 0) {
    take_extension(reader, record);
    take_topics(reader, firing, evidence);
    if (reader.remaining() > 0) take_outcomes(reader, record);
  } else {
    spread_attempts(record);
  }
  WEIR_ASSERT(!reader.failed(), key.id);  // the epoch log verifies what it stores
  return record;
}

}  // namespace weir::alert
