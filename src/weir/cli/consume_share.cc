// weir consume --share-group.
#include <unistd.h>

#include <utility>

#include "weir/cli/consume_group.h"
#include "weir/cli/consume_output.h"
#include "weir/cli/record_format.h"
#include "weir/cli/stall_report.h"
#include "weir/client/share_consumer.h"
#include "weir/command/output.h"

namespace weir::cli {
namespace {

constexpr Duration kSharePollMax = 200ms;
constexpr Duration kShareLeaveTimeout = 10s;

// Printed records are acknowledged by the next poll, so records printed just before a crash are delivered again.
Task<Result<void>> print_shared(ClientContext& context, const ConsumeArgs& args, ConsumeOutput& output,
                                client::ShareConsumer& consumer) {
  runtime::Executor& executor = context.env.executor;
  uint64_t count = 0;
  MonoTime last = executor.now();
  std::string out;
  StallReport stalls;
  for (;;) {
    const auto found = co_await consumer.poll({Deadline::at(executor.now() + kSharePollMax), context.stop});
    if (!found) co_return fail(found.error().about(ErrorResource::kTopic, args.topic));
    const MonoTime now = executor.now();
    stalls.update(consumer, now);
    if (!*found) {
      if (consumer.stall(0s)) last = now;
      if (command::is_reader_gone(STDOUT_FILENO)) co_return Result<void>();
      if (args.idle_ms && consumer.is_assigned() && !consumer.expects_records() &&
          now - last >= std::chrono::milliseconds(*args.idle_ms))
        co_return Result<void>();
      continue;
    }
    last = now;
    const client::ConsumedBatch& batch = **found;
    const Result<void> prepared = co_await output.prepare(batch.records);
    if (!prepared) {
      consumer.release_from(Offset(0));
      co_return prepared;
    }
    for (const record::Record& record : batch.records) {
      if (args.max > 0 && count == args.max) {
        consumer.release_from(record.offset);
        break;
      }
      output.print(batch.topic, batch.partition, record, out);
      ++count;
    }
    if (!command::write_output(out)) {  // the pipe is closed or the disk is full
      consumer.release_from(Offset(0));
      co_return Result<void>();
    }
    out.clear();
    if (args.max > 0 && count == args.max) co_return Result<void>();
  }
}

Result<void> check_share_args(const ConsumeArgs& args) {
  if (!args.partitions.empty())
    return fail(ErrorCode::kInvalidArgument, "--partition cannot be used with --share-group: the group assigns the partitions");
  if (!args.where.empty())
    return fail(ErrorCode::kInvalidArgument,
                "--where cannot be used with --share-group: filtered records would be lost to the other members");
  if (args.from || args.until) {
    return fail(ErrorCode::kInvalidArgument,
                "--from and --until cannot be used with --share-group; set the group's start position (default latest) with:\n"
                "weir config set group NAME share.auto.offset.reset=earliest");
  }
  if (args.read_committed)
    return fail(ErrorCode::kInvalidArgument,
                "--read-committed cannot be used with --share-group; set the group option share.isolation.level instead");
  return {};
}

}  // namespace

Task<Result<void>> run_consume_share(ClientContext& context, ConsumeArgs args) {
  WEIR_CO_CHECK(check_share_args(args));
  WEIR_CO_TRY(RecordFormat format, ConsumeOutput::parse_format(args));
  WEIR_CO_CHECK(co_await command::find_topic(context, args.topic));
  client::ShareOptions options{.group = *args.share_group, .topics = {args.topic}};
  if (args.reject) options.ack_type = client::ShareAckType::kReject;
  if (args.release) options.ack_type = client::ShareAckType::kRelease;
  client::ShareConsumer consumer(context.cluster, std::move(options));
  ConsumeOutput output(context, args, std::move(format));
  const Result<void> done = co_await print_shared(context, args, output, consumer);
  const Result<void> left = co_await consumer.close({Deadline::at(context.env.executor.now() + kShareLeaveTimeout), {}});
  if (!done) co_return done;
  co_return left;
}

}  // namespace weir::cli
