// What a member may know of: a pattern of its group matches no other topics.
//
// Owner    whoever answers the member; borrowed for one decision.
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
