#include "weir/console/stored_state.h"

#include <algorithm>
#include <charconv>
#include <vector>

#include <fmt/core.h>

#include "weir/codec/json.h"
#include "weir/codec/json_writer.h"

namespace weir::console {

namespace {

constexpr uint64_t kStateFileBytesMax = 16 << 20;

}  // namespace

Task<Result<StoredState::Entries>> StoredState::read(std::string_view section) {
  WEIR_CO_TRY(const Values values, co_await load());
  Entries entries;
  for (const auto& [name, value] : values) {
    if (!name.starts_with(section)) continue;
    Entry& entry = entries[name.substr(section.size())];
    std::from_chars(value.data(), value.data() + value.size(), entry.time);
    entry.text = value.substr(value.find(',') + 1);
  }
  co_return entries;
}

Task<Result<void>> StoredState::put(std::string_view section, Entries entries) {
  WEIR_CO_TRY(const Entries stored, co_await read(section));
  std::vector<std::pair<TimestampMs, std::string>> others;
  for (const auto& [key, entry] : stored) {
    if (!entries.contains(key)) others.emplace_back(entry.time, key);
  }
  std::ranges::sort(others, std::greater());
  Changes changes;
  for (size_t i = kEntriesMax - std::min(kEntriesMax, entries.size()); i < others.size(); ++i)
    changes[std::string(section) + others[i].second] = std::nullopt;
  for (const auto& [key, entry] : entries) changes[std::string(section) + key] = fmt::format("{},{}", entry.time, entry.text);
  co_return co_await store(std::move(changes));
}

Task<Result<void>> StoredState::remove(std::string_view section, std::string key) {
  return store({{std::string(section) + key, std::nullopt}});
}

Task<Result<StoredState::Values>> FileState::load() {
  const Result<Bytes> bytes = co_await runtime::read_file(env_.disk, path_, kStateFileBytesMax);
  Values values;
  if (!bytes && bytes.error().code() == ErrorCode::kNotFound) co_return values;
  if (!bytes) co_return fail(bytes.error());
  const Result<codec::JsonValue> json = codec::parse_json(as_text(*bytes));
  if (!json) co_return fail(ErrorCode::kDiskError, path_ + " is not valid JSON; delete the file");
  for (const codec::JsonField& field : json->fields) values[field.name] = field.value.text;
  co_return values;
}

Task<Result<void>> FileState::store(Changes changes) {
  WEIR_CO_CHECK(co_await writing_.acquire(env_.executor));
  const runtime::HeldPermit held(writing_);
  WEIR_CO_TRY(const Values values, co_await load());
  changes.insert(values.begin(), values.end());
  codec::JsonWriter json;
  json.begin_object();
  for (const auto& [name, value] : changes) {
    if (value) json.field(name, *value);
  }
  co_return co_await runtime::write_file_atomically(env_.disk, path_, to_bytes(json.end_object().take_line()));
}

}  // namespace weir::console
