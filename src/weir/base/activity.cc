#include "weir/base/activity.h"

namespace weir {
namespace {

constinit thread_local Activity activity_of_thread;

}  // namespace

Activity current_activity() { return activity_of_thread; }

ActivityScope::ActivityScope(Activity::Kind kind, std::string_view name) : outer_(activity_of_thread) {
  activity_of_thread = {kind, name};
}

ActivityScope::~ActivityScope() { activity_of_thread = outer_; }

}  // namespace weir
