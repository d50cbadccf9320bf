// What a member may know of: a pattern of its group matches no other topics.
//
// Owner    whoever answers the member; borrowed for one decision.
#pragma once

#include <string_view>

namespace weir::coordinator::group {

class TopicSight {
 public:
  virtual bool sees(std::string_view topic) const = 0;

 protected:
  ~TopicSight() = default;
};

}  // namespace weir::coordinator::group
