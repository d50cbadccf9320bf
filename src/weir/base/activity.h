// Tracks the SQL object or statement that the current thread is executing, so that a crash report can name it.
//
// Invariants:
// - A scope covers synchronous work only and never spans a co_await.
// - The name outlives the scope.
#pragma once

#include <cstdint>
#include <string_view>

namespace weir {

struct Activity {
  enum class Kind : uint8_t { kNone, kObject, kStatement };
  Kind kind = Kind::kNone;
  std::string_view name;  // the name of a view, sink or alert, or the text of a statement
};

// The innermost scope of this thread. Safe to call from a signal handler.
Activity current_activity();

class ActivityScope {
 public:
  ActivityScope(Activity::Kind kind, std::string_view name);
  ActivityScope(const ActivityScope&) = delete;
  ActivityScope& operator=(const ActivityScope&) = delete;
  ~ActivityScope();

 private:
  Activity outer_;
};

}  // namespace weir
