// A schema is a prefix of names: the catalog has the object dev.orders, and the schema itself as "dev.". The names of public have
// no prefix. A name with a dot also belongs to public unless its schema exists.
#pragma once

#include <string>
#include <string_view>

namespace weir::sql {

inline constexpr std::string_view kPublicSchema = "public";

// weir sql load --schema
struct SchemaLoad {
  std::string schema;
  bool is_live = false;  // otherwise the statements are isolated (names/isolation.h)
  friend bool operator==(const SchemaLoad&, const SchemaLoad&) = default;
};

// Users cannot create objects in these.
inline bool is_system_schema(std::string_view name) {
  return name == "topics" || name == "weir" || name == "pg_catalog" || name == "information_schema";
}

// The name of a schema in the catalog, which is also the prefix of its objects and topics.
inline std::string schema_prefix(std::string_view schema) { return std::string(schema) + '.'; }

// `schema` is empty for public, here and in the next function.
inline std::string name_in_schema(std::string_view schema, std::string_view bare) {
  return schema.empty() ? std::string(bare) : schema_prefix(schema).append(bare);
}
inline std::string_view name_without_schema(std::string_view schema, std::string_view name) {
  return name.substr(schema.empty() ? 0 : schema.size() + 1);
}

}  // namespace weir::sql
