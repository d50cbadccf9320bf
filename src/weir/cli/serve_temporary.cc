#include "weir/cli/serve_temporary.h"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>

#include "weir/codec/json_writer.h"
#include "weir/runtime/stop_forwarder.h"

namespace weir::cli {
namespace {

std::string connectable_address(runtime::Endpoint bound) {
  if (bound.host.empty() || bound.host == "0.0.0.0" || bound.host == "::") bound.host = "localhost";
  return bound.text();
}

std::string ready_line(const node::Node& node, const node::Configuration& configuration) {
  std::optional<std::string> sql_url;
  std::optional<std::string> http_url;
  if (const auto sql = node.sql()) sql_url = "postgresql://weir@" + connectable_address(*sql) + "/weir";
  if (const auto http = node.http())
    http_url = (configuration.options.http->is_encrypted ? "https://" : "http://") + connectable_address(*http);
  codec::JsonWriter json;
  json.begin_object().field("bootstrap_servers", node.bootstrap_server().text());
  json.field("sql_url", sql_url).field("http_url", http_url);
  json.field("data_dir", configuration.input.data_dir).field("pid", ::getpid());
  return json.end_object().take_line();
}

runtime::Task<void> print_when_ready(runtime::Environment* environment, node::Node* node,
                                     const node::Configuration* configuration, runtime::StopToken stop) {
  const Result<void> ready = co_await node->ready().wait(environment->executor, Deadline::never(), stop);
  if (!ready) co_return;
  const std::string line = ready_line(*node, *configuration);
  if (::dprintf(STDOUT_FILENO, "%s", line.c_str()) < 0) environment->log.warning("cannot write the addresses to standard output");
}

// Standard input may be shared with a shell, so it is neither read nor made non-blocking. An epoll instance of its own reports
// only the hangup.
bool subscribe_to_hangup(int epoll) {
  struct stat input{};
  if (::fstat(STDIN_FILENO, &input) != 0) return false;
  if (!S_ISFIFO(input.st_mode) && !S_ISSOCK(input.st_mode)) return true;
  epoll_event event{};
  event.events = EPOLLRDHUP;
  return ::epoll_ctl(epoll, EPOLL_CTL_ADD, STDIN_FILENO, &event) == 0;
}

runtime::Task<void> stop_on_hangup(runtime::FdWatch* epoll, runtime::StopSource* stop, Logger log) {
  epoll_event event{};
  while (::epoll_wait(epoll->fd(), &event, 1, 0) != 1) {
    const bool is_open = co_await epoll->ready(runtime::FdWatch::kRead);
    if (!is_open) co_return;
  }
  log.info("standard input was closed, which stops a temporary node; to run until a signal, redirect it from /dev/null");
  stop->request_stop();
}

}  // namespace

void reserve_standard_streams() {
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (::fcntl(stream, F_GETFD) < 0) (void)::open("/dev/null", O_RDWR);
  }
}

runtime::Task<Result<void>> run_temporary_node(runtime::RealProcess* process, node::Node* node,
                                               const node::Configuration* configuration, runtime::StopToken stop) {
  runtime::Environment& environment = process->environment();
  runtime::FdWatch hangup(process->loop(), ::epoll_create1(EPOLL_CLOEXEC));
  if (!hangup.is_open() || !subscribe_to_hangup(hangup.fd()))
    co_return fail(ErrorCode::kUnavailable, "cannot watch standard input; check the limit on open files");
  runtime::StopSource node_stop;
  const runtime::StopForwarder forwarder(stop, node_stop);
  runtime::TaskGroup tasks(environment.executor);
  tasks.spawn(&print_when_ready, &environment, node, configuration, node_stop.token());
  tasks.spawn(&stop_on_hangup, &hangup, &node_stop, environment.log);
  const Result<void> outcome = co_await node->run(node_stop.token());
  node_stop.request_stop();
  hangup.close();
  (void)co_await tasks.join();
  co_return outcome;
}

}  // namespace weir::cli
