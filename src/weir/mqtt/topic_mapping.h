// Maps the name of an MQTT topic to a Kafka topic and a key. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"

namespace weir::mqtt {

class TopicMapping {
 public:
  struct Target {
    std::string_view topic;
    std::optional<std::string_view> key;
  };

  // Parses weir.mqtt.topic.mapping, which is "FILTER=TOPIC,...". Errors: kInvalidArgument.
  static Result<TopicMapping> parse(std::string_view text);

  // The first rule that matches gives the topic, and the key is all of `name`. Without one, the first level is the topic and the
  // other levels are the key. The result points into `name` and this object.
  Target target_of(std::string_view name) const;

 private:
  struct Rule {
    std::string filter;
    std::string topic;
  };
  std::vector<Rule> rules_;
};

}  // namespace weir::mqtt
