// The effect of a DDL statement on one object.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "weir/sql/object_kind.h"

namespace weir::engine {

struct ObjectChange {
  enum class Action : uint8_t {
    kCreated,
    kReplaced,  // the object's statement changed; any state is retained
    kRebuilt,   // the object's state is recomputed
    kDropped,
    kKept,
  };
  std::string name;
  sql::ObjectKind kind = {};
  Action action = Action::kKept;
  bool loses_records = false;  // kRebuilt: an input topic has lost records, or is read from its end
};

inline std::string_view name_of(ObjectChange::Action action) {
  constexpr std::string_view kNames[] = {"created", "replaced", "rebuilt", "dropped", "kept"};
  return kNames[static_cast<size_t>(action)];
}

}  // namespace weir::engine
