// Whose options weir config shows and changes.
#pragma once

#include <string>

#include "weir/command/client_command.h"
#include "weir/command/option_list.h"

namespace weir::cli {

using command::ClientContext;
using command::OptionList;
using runtime::Task;

struct ConfigSubject {
  std::string type;  // topic, broker, group or client-metrics
  std::string name;

  client::Resource resource() const;
};
void declare_subject(OptionList& options, ConfigSubject& into);

// What went wrong with the subject's options; when there is no such topic, with the nearest name.
Task<Error> explain_config_error(ClientContext& context, ConfigSubject subject, Error error);

}  // namespace weir::cli
