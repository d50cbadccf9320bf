// What each command that connects to a cluster needs, under the names that the commands use.
#pragma once

#include "weir/cli/any_command.h"
#include "weir/command/client_command.h"

namespace weir::cli {

using command::ClientContext;
using command::ClusterArgs;
using command::explain_topic_error;
using command::find_topic;
using command::OnInterrupt;
using command::run_client;
using command::with_cluster;

// For a command without options of its own.
inline void declare_connection(OptionList& options, ClusterArgs& args) { options.cluster(args); }

// For a command that takes only a list of names.
struct NamesArgs {
  ClusterArgs cluster;
  std::vector<std::string> names;
};
inline void declare_names(OptionList& options, NamesArgs& args) {
  options.cluster(args.cluster);
  options.texts("names", args.names).required();
}

// Awaits a request about topic `name`, and passes its error through explain_topic_error().
template <typename T>
Task<Result<T>> with_topic_explained(ClientContext& context, std::string name, Task<Result<T>> request) {
  Result<T> result = co_await std::move(request);
  if (result) co_return result;
  Error explained = co_await explain_topic_error(context, std::move(name), result.error());
  co_return fail(std::move(explained));
}

}  // namespace weir::cli
