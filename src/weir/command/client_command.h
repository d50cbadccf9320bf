// What the commands that talk to a cluster share: a process, a connected Cluster, and sentences about topics.
#pragma once

#include <functional>

#include "weir/client/admin.h"
#include "weir/client/bootstrap.h"
#include "weir/command/command.h"
#include "weir/command/exit_code.h"
#include "weir/command/report.h"
#include "weir/runtime/real/process.h"

namespace weir::command {

inline constexpr Duration kFirstContactTimeout = 10s;
inline constexpr Duration kCommandTimeout = 60s;
inline constexpr Duration kUnreachableMax = 10s;  // somebody waits for a broker that sends its clients to a wrong address

inline constexpr std::string_view kDefaultBootstrap = "localhost:9092";

struct ClusterArgs {
  std::string bootstrap;  // --bootstrap-server; empty: kDefaultBootstrap, or what is known of this machine's node
  bool json = false;
  std::string client_id = "weir-cli";
  std::string config;    // --command-config FILE; none: nobody asks who we are
  std::string data_dir;  // --data-dir DIR of a node of ours on this machine
  std::string command;   // "topic list"
};

struct ClientContext {
  runtime::Environment& env;
  client::Cluster& cluster;
  client::Admin admin;
  std::string bootstrap;       // as it was typed
  runtime::StopToken stop;     // Ctrl-C, for commands that end themselves
  std::string state_dir = {};  // of the node, where its owner asks it by a socket
  runtime::Environment* plain = nullptr;  // whose network speaks no TLS by itself; null: that is `env`

  // For one question.
  client::Patience patience() const { return {Deadline::at(env.executor.now() + kCommandTimeout), stop}; }
};

// The topic, or a sentence that names the nearest one.
Task<Result<client::TopicPtr>> find_topic(ClientContext& context, std::string name);
// What went wrong with topic `name`, with the nearest name when there is no such topic.
Task<Error> explain_topic_error(ClientContext& context, std::string name, Error error);

// What the brokers are configured with, as one of them says it; nothing when we may not know.
Task<std::vector<client::ConfigEntry>> broker_options(ClientContext& context);

// Connects; errors with a hint.
Task<Result<void>> first_contact(ClientContext& context);

inline constexpr int kInterrupted = 130;  // exit code after Ctrl-C, as shells expect

// Watches for Ctrl-C: the first asks to stop, the second ends the process at once.
Task<void> watch_interrupts(runtime::Signals* signals, runtime::StopSource* stop);

// Whether Ctrl-C ends the command at once, or asks it to come to an end (ClientContext::stop).
enum class OnInterrupt : uint8_t { kEnd, kStop };

// Runs `command` against the cluster of `where` and reports what it says. A command that cannot be understood
// (kInvalidArgument) ends with exit code 2.
using ClientCommand = std::function<Task<Result<void>>(ClientContext&)>;
int run_client(const ClusterArgs& where, const ClientCommand& command, OnInterrupt on_interrupt);
template <typename Args>
int run_client(const Args& args, const ClusterArgs& where, Task<Result<void>> (*command)(ClientContext&, Args),
               OnInterrupt on_interrupt = OnInterrupt::kEnd) {
  return run_client(where, [&](ClientContext& context) { return command(context, args); }, on_interrupt);
}

// A value for Command::declare that passes `kRun` to run_client(). The arguments are ClusterArgs, or have them in `cluster`.
template <auto kDeclare, auto kRun, OnInterrupt kOnInterrupt = OnInterrupt::kEnd>
std::function<int()> with_cluster(OptionList& options) {
  return bind_options(options, kDeclare, [](const auto& args) {
    if constexpr (requires { args.cluster; })
      return run_client(args, args.cluster, kRun, kOnInterrupt);
    else
      return run_client(args, args, kRun, kOnInterrupt);
  });
}

}  // namespace weir::command
