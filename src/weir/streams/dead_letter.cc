#include "weir/streams/dead_letter.h"

#include "weir/base/assert.h"
#include "weir/base/bytes.h"
#include "weir/base/utf8.h"
#include "weir/streams/sink/outbox_rows.h"

namespace weir::streams {
namespace {

constexpr size_t kDeadLetterReasonBytesMax = 2000;

void append_packed_part(std::string& packed, std::optional<std::string_view> part) {
  packed += big_endian(part ? static_cast<int32_t>(part->size()) : int32_t{-1});
  if (part) packed += *part;
}

std::optional<std::string> take_packed_part(std::string_view& packed) {
  const auto size = from_big_endian<int32_t>(packed);
  packed.remove_prefix(sizeof size);
  if (size < 0) return std::nullopt;
  WEIR_ASSERT(static_cast<size_t>(size) <= packed.size(), size, packed.size());
  std::string part(packed.substr(0, static_cast<size_t>(size)));
  packed.remove_prefix(part.size());
  return part;
}

}  // namespace

std::vector<record::Header> DeadLetter::header_views() const {
  std::vector<record::Header> views;
  for (const auto& [name, text] : headers) views.push_back({name, text ? std::optional(as_bytes(*text)) : std::nullopt});
  return views;
}

std::string printable_reason(std::string_view reason, size_t bytes_max) {
  std::string text;
  while (!reason.empty() && text.size() < bytes_max) {
    const Character character = first_character(reason);
    text += character.is_valid && character.code != 0 ? reason.substr(0, character.bytes) : std::string_view("?");
    reason.remove_prefix(character.bytes);
  }
  return text;
}

std::string default_dead_letter_topic(std::string_view object) { return std::string(object) + ".dead"; }

void add_cause_headers(DeadLetter& letter, const DeadLetterCause& cause) {
  const auto add = [&](std::string_view name, std::string_view value) {
    letter.headers.emplace_back("__connect.errors." + std::string(name), std::string(value));
  };
  if (!cause.topic.empty()) add("topic", cause.topic);
  if (cause.position) {
    add("partition", std::to_string(cause.position->partition.value()));
    add("offset", std::to_string(cause.position->offset.value()));
  }
  if (cause.timestamp != kNoTimestamp) add("timestamp", std::to_string(cause.timestamp));
  add("connector.name", cause.object);
  constexpr std::string_view kStages[] = {"VALUE_CONVERTER", "TASK_PUT", "LATE"};
  add("stage", kStages[static_cast<size_t>(cause.stage)]);
  add("exception.message", printable_reason(cause.reason, kDeadLetterReasonBytesMax));
}

DeadLetter make_dead_letter(const record::Record& original, const DeadLetterCause& cause) {
  DeadLetter letter = unpack_dead_letter(pack_record(original));
  add_cause_headers(letter, cause);
  return letter;
}

DeadLetter make_dead_letter(std::optional<std::string> key, std::optional<std::string> value, const DeadLetterCause& cause) {
  DeadLetter letter{std::move(key), std::move(value), {}};
  add_cause_headers(letter, cause);
  return letter;
}

std::string pack_dead_letter(const DeadLetter& letter) {
  std::string packed;
  append_packed_part(packed, letter.key);
  append_packed_part(packed, letter.value);
  for (const auto& [name, value] : letter.headers) {
    append_packed_part(packed, name);
    append_packed_part(packed, value);
  }
  return packed;
}

std::string pack_record(const record::Record& original) {
  std::string packed;
  const auto append = [&](std::optional<ByteView> part) {
    append_packed_part(packed, part ? std::optional(as_text(*part)) : std::nullopt);
  };
  append(original.key);
  append(original.value);
  for (const record::Header& header : original.headers.list()) {
    append_packed_part(packed, header.key);
    append(header.value);
  }
  return packed;
}

DeadLetter unpack_dead_letter(std::string_view packed) {
  DeadLetter letter;
  letter.key = take_packed_part(packed);
  letter.value = take_packed_part(packed);
  while (!packed.empty()) {
    std::string name = take_packed_part(packed).value_or("");
    letter.headers.emplace_back(std::move(name), take_packed_part(packed));
  }
  return letter;
}

}  // namespace weir::streams
