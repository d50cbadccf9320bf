// Determines which topics a member is authorized to see. Subscription patterns match only these topics.
//
// Owner: the request handler. Borrowed for one state machine call.
#pragma once

#include <string_view>

namespace weir::coordinator::group {

class TopicVisibility {
 public:
  virtual bool is_visible(std::string_view topic) const = 0;

 protected:
  ~TopicVisibility() = default;
};

}  // namespace weir::coordinator::group
