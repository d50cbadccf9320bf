// The topics visible to a group member: those on which the member has the DESCRIBE permission.
//
// Owner: a handler, for one request.
#pragma once

#include <string>

#include "weir/coordinator/group/topic_visibility.h"
#include "weir/server/context.h"

namespace weir::server {

class MemberTopicVisibility final : public coordinator::group::TopicVisibility {
 public:
  explicit MemberTopicVisibility(const HandlerContext& context) : context_(context) {}
  bool is_visible(std::string_view topic) const override {
    return context_.may(security::Operation::kDescribe, security::topic(std::string(topic)));
  }

 private:
  const HandlerContext& context_;
};

}  // namespace weir::server
