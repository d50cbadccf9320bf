#include "weir/codec/json_members.h"
#include "weir/engine/catalog/entry_fields.h"

namespace weir::engine {

void write_access_fields(const ObjectEntry& entry, codec::JsonWriter& json) {
  if (!entry.identity.empty()) json.field("identity", entry.identity);
  if (entry.earlier_readers) json.key("earlier_readers").array(*entry.earlier_readers);
  if (entry.was_unauthorized) json.field("was_unauthorized", true);
}

void parse_access_fields(const codec::JsonValue& object, ObjectEntry& entry) {
  entry.identity = member_or_null(object, "identity").text;
  entry.was_unauthorized = object.field("was_unauthorized") != nullptr;
  if (const codec::JsonValue* const readers = object.field("earlier_readers")) {
    entry.earlier_readers.emplace();
    for (const codec::JsonValue& reader : readers->items) entry.earlier_readers->push_back(reader.text);
  }
}

}  // namespace weir::engine
