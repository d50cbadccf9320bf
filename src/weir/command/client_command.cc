#include "weir/command/client_command.h"

#include <unistd.h>

#include <algorithm>

#include <fmt/format.h>

#include "weir/command/missing_permission.h"
#include "weir/command/connection_options.h"
#include "weir/command/words.h"
#include "weir/tls/dialer.h"

namespace weir::command {

Task<Error> explain_topic_error(ClientContext& context, std::string name, Error error) {
  if (error.code() != ErrorCode::kUnknownTopicOrPartition) {
    const std::string what = error.message().empty() ? std::string(name_of(error.code())) : error.message();
    co_return error.with_message(fmt::format("topic \"{}\": {}", name, what)).about(ErrorResource::kTopic, name);
  }
  std::string sentence = fmt::format("topic \"{}\" does not exist on {}", name, context.bootstrap);
  if (name.find_first_of("*?[,") != std::string::npos) {
    co_return Error(
        error.code(),
        sentence + "\nnames are matched literally; patterns and comma-separated lists are not supported; see weir topic list");
  }
  const auto topics = co_await context.cluster.all_topics(context.patience());
  std::vector<std::string> names;
  if (topics)
    for (const client::TopicPtr& topic : *topics) names.push_back(topic->name);
  const std::string nearest = nearest_word(name, names);
  if (!nearest.empty()) {
    const auto found = std::ranges::find(*topics, nearest, [](const client::TopicPtr& topic) { return topic->name; });
    const size_t count = (*found)->partitions.size();
    sentence += fmt::format("; did you mean \"{}\" ({} partition{})?", nearest, count, count == 1 ? "" : "s");
  } else {
    sentence += fmt::format("\nsee weir topic list, or create it with weir topic create {}", name);
  }
  co_return Error(error.code(), sentence);
}

Task<Result<client::TopicPtr>> find_topic(ClientContext& context, std::string name) {
  auto topic = co_await context.cluster.topic(name, context.patience());
  if (topic) co_return topic;
  if (topic.error().code() != ErrorCode::kUnknownTopicOrPartition) co_return topic;
  Error explained = co_await explain_topic_error(context, name, topic.error());
  co_return fail(std::move(explained));
}

Task<void> watch_interrupts(runtime::Signals* signals, runtime::StopSource* stop) {
  for (;;) {
    const Result<int> signal = co_await signals->next();
    if (!signal) co_return;
    if (stop->stop_requested()) _exit(128 + *signal);
    stop->request_stop();
  }
}

Task<std::vector<client::ConfigEntry>> broker_options(ClientContext& context) {
  (void)co_await context.cluster.refresh({}, context.patience());  // tells who the brokers are
  if (context.cluster.brokers().empty()) co_return std::vector<client::ConfigEntry>();
  const client::Resource broker{client::ResourceType::kBroker, fmt::to_string(context.cluster.brokers().front().id)};
  co_return (co_await context.admin.describe_configs(broker, context.patience())).value_or(std::vector<client::ConfigEntry>());
}

Task<Result<void>> first_contact(ClientContext& context) {
  const Deadline soon = Deadline::at(context.env.executor.now() + kFirstContactTimeout);
  const auto connection = co_await context.cluster.any_broker({soon, context.stop});
  if (connection) co_return Result<void>();
  if (context.stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
  const std::string what = connection.error().message().empty() ? connection.error().describe() : connection.error().message();
  if (connection.error().code() == ErrorCode::kConnectionClosed) {
    co_return fail(
        connection.error().code(),
        what + "\nthe broker may require TLS or authentication; use --command-config FILE (see weir user add) or weir login HOST");
  }
  if (connection.error().code() == ErrorCode::kSaslAuthenticationFailed) co_return fail(connection.error().code(), what);
  co_return fail(connection.error().code(),
                 what + "\nspecify a broker with --bootstrap-server HOST:PORT, or start a local one with weir serve");
}

namespace {

// An identity provider that gives no token is heard of before any broker is asked.
Task<Result<void>> know_oneself(runtime::Environment& env, const auth::Identity* identity) {
  if (identity == nullptr || identity->tokens == nullptr) co_return Result<void>();
  const auto token = co_await identity->tokens->next(Deadline::at(env.executor.now() + kFirstContactTimeout), {});
  if (!token) co_return fail(token.error());
  co_return Result<void>();
}

}  // namespace

int run_client(const ClusterArgs& where, const ClientCommand& command, OnInterrupt on_interrupt) {
  auto way = resolve_connection(where);
  if (!way) {
    report(way.error());
    return kUsage;
  }
  const bool stoppable = on_interrupt == OnInterrupt::kStop;
  runtime::RealProcess process({.log_level = LogLevel::kError, .holds_signals = stoppable});
  return process.run(
      [](runtime::Environment& plain, client::ClientOptions options, const ConnectionOptions* way, runtime::RealLoop* loop,
         const ClientCommand* command) -> Task<int> {
        tls::Dialer dialer(plain);
        if (way->security.tls) {
          const Result<void> opened = co_await dialer.secure(*way->security.tls);
          if (!opened) {
            report(opened.error().within("--command-config"));
            co_return kUsage;
          }
        }
        options.identity = auth::bind_identity(plain, std::move(options.identity));
        if (const Result<void> told = co_await know_oneself(plain, options.identity.get()); !told) {
          report(told.error().within("--command-config"));
          co_return kFailed;
        }
        runtime::Environment env = dialer.environment();
        std::optional<runtime::Signals> signals;
        runtime::StopSource stop;
        runtime::TaskGroup watching(env.executor);
        if (loop != nullptr) {
          signals.emplace(*loop);
          watching.spawn(&watch_interrupts, &*signals, &stop);
        }
        client::Cluster cluster(env, std::move(options));
        ClientContext context{env, cluster, client::Admin(cluster), way->bootstrap_text, stop.token(), way->state_dir, &plain};
        if (!way->login.empty() && ::isatty(STDERR_FILENO) == 1) report_hint(fmt::format("using the saved login for {}", way->bootstrap_text));
        Result<void> done = co_await first_contact(context);
        if (done) done = co_await (*command)(context);
        co_await cluster.shut_down();
        if (signals) signals->close();
        (void)co_await watching.join();
        const bool is_interrupted = stop.stop_requested() && (done || done.error().code() == ErrorCode::kCancelled);
        if (is_interrupted) co_return kInterrupted;
        if (done) co_return kDone;
        const auth::Identity* const identity = way->security.identity.get();
        const std::string user = identity == nullptr || identity->by_token ? "" : identity->user;  // a token has another's rights
        const std::optional<std::string> missing = explain_missing_permission(way->command, user, done.error());
        if (missing)
          report(*missing);
        else
          report(done.error());
        if (done.error().code() == ErrorCode::kSaslAuthenticationFailed && !way->login.empty())
          report_hint(fmt::format("the credentials were read from {}; run weir login {} to replace them", way->login, way->bootstrap_text));
        co_return done.error().code() == ErrorCode::kInvalidArgument ? kUsage : kFailed;
      },
      client::ClientOptions{.bootstrap = way->bootstrap,
                            .client_id = where.client_id,
                            .identity = way->security.identity,
                            .unreachable_max = kUnreachableMax},
      &*way, stoppable ? &process.loop() : nullptr, &command);
}

}  // namespace weir::command
