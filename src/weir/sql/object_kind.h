// The kinds of SQL objects.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace weir::sql {

enum class ObjectKind : uint8_t {
  kSource,
  kTable,
  kView,
  kMaterializedView,
  kAlert,
  kSink,
  kSystemTable,
  kIndex,
  kDashboard,
  kFunction,
  kSchema,  // schema_names.h
  kEndpoint
};
std::string_view name_of(ObjectKind kind);       // "materialized view"
std::string kind_with_article(ObjectKind kind);  // "an alert"
std::optional<ObjectKind> parse_object_kind(std::string_view name);

// What the firings of an alert mean: a problem, or a routine message. It affects only how they are displayed.
enum class AlertKind : uint8_t { kIncident, kNotification };
constexpr std::string_view name_of(AlertKind kind) { return kind == AlertKind::kIncident ? "incident" : "notification"; }

}  // namespace weir::sql
