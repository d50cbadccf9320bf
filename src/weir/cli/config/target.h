// Whose options weir config shows and changes.
#pragma once

#include <string>

#include "weir/command/client_command.h"
#include "weir/command/option_list.h"

namespace weir::cli {

using command::ClientContext;
using command::OptionList;
using runtime::Task;

struct ConfigTarget {
  std::string type;  // topic, broker, group or client-metrics
  std::string name;

  client::Resource resource() const;
};
void declare_target(OptionList& options, ConfigTarget& into);

// What went wrong with the subject's options; when there is no such topic, with the nearest name.
Task<Error> explain_config_error(ClientContext& context, ConfigTarget target, Error error);

}  // namespace weir::cli
