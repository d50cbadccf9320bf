// weir consume: records to standard output.
#include <unistd.h>

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/cli/cluster_command.h"
#include "weir/cli/consume_group.h"
#include "weir/cli/consume_output.h"
#include "weir/cli/consume_range.h"
#include "weir/cli/record_filter.h"
#include "weir/cli/record_format.h"
#include "weir/cli/stall_report.h"
#include "weir/client/consumer.h"
#include "weir/command/gaps.h"
#include "weir/command/partition_list.h"

namespace weir::cli {

using command::is_reader_gone;
using command::parse_partitions;
using command::parse_when;
using command::report_gaps;
using command::time_hint;
using command::write_output;

namespace {

constexpr std::string_view kConsumePage = R"(weir consume: print the records of a topic

usage: weir consume TOPIC [options]

record selection
  --from WHERE                start at: beginning, end, an offset, -N (the last N records of each partition),
                              -15m (relative to now; units s, m, h, d), 2026-11-28T10:00:00 (UTC, or with a zone like
                              +01:00) or @MILLISECONDS since 1970 (default: beginning; with --follow, end)
  --until WHERE               stop before: end, an offset or a time (default: the end when the command starts)
  --follow, -f                keep printing new records until Ctrl-C
  --exit-at-end, -e           exit at the end of the topic (the default; accepted for kcat users)
  --max N, -n N               stop after N records
  --partition LIST, -p LIST   only these partitions, such as 3 or 0,2-5; repeatable
  --where CONDITION           only matching records; if repeated, all conditions must match:
                              key=TEXT, value~TEXT (contains), ^= (starts with), $= (ends with), !=, !~,
                              header.NAME=TEXT; partition, offset, timestamp or size with = != < <= > >=;
                              value (is not null), !value (is null)
  --read-committed            skip the records of open and aborted transactions

output
  --format FORMAT             plain (default: one value per line), keyvalue (key TAB value), json, raw, hex, or a
                              template with %k key, %v value, %o offset, %p partition, %t topic, %T timestamp,
                              %D timestamp as a date, %h headers, %K and %V key and value size in bytes,
                              %k{hex}, %v{base64}, %v{json}, \n, \t, \x00, %%
  --json                      same as --format json; weir produce --input json reads this format
  --decode                    print keys and values that have a schema registry's prefix (Avro, Protobuf, JSON Schema)
                              as JSON (default on a terminal); --where still examines the stored bytes
  --no-decode                 print keys and values as they are stored (default for a pipe or file)

Control characters in records are shown as \xNN on a terminal, and written unchanged to a pipe or file.

connection
  {connection options}

consumer groups
  --group NAME, -G NAME       consume in this group until Ctrl-C and commit the printed records; without a
                              committed offset, start at --from: beginning (default) or end
  --idle TIME                 stop when no record arrives for this long, such as 10s or 1m
  --instance ID               join as a static member, which keeps its partitions if it rejoins within the session
                              timeout
  --assignor NAME             range, roundrobin or cooperative-sticky (default); repeatable
  --session TIME              session timeout (default 45s)

share groups (each record is delivered to one member)
  --share-group NAME          consume in this group until Ctrl-C, --idle or --max, and accept the printed records
  --reject                    reject them instead; they are written to the group's dead-letter topic, if it has one
  --release                   release them instead; they are delivered again, up to the group's delivery limit

examples
  weir consume clicks --from -10
  weir consume clicks --follow --format '%p/%o %k: %v\n'
  weir consume clicks --from -15m --where key^=user-4 --where value~purchase
  weir consume clicks --from 2026-11-28T10:00 --until 2026-11-28T11:00 --json
  weir consume orders --decode | jq .total
  weir consume clicks --group billing --max 1000
)";

// What is wanted of each partition: offsets from `first` to before `end`.
struct Stretch {
  PartitionIndex partition;
  Offset first;
  Offset end;
  Offset not_before = Offset(0);  // records of a partition that has not come to `first` yet are passed over until then
};

constexpr Duration kNewPartitionsInterval = 30s;

// What to say about a place behind all that there is. None when it is not.
std::optional<std::string> behind_the_end(const When& from, const std::optional<When>& until, TimestampMs now,
                                          const std::vector<client::PartitionOffset>& ends) {
  Offset end(0);
  for (const client::PartitionOffset& one : ends) end = std::max(end, one.offset);
  const auto is_behind = [&](const When& when) { return when.kind == When::Kind::kOffset && Offset(when.value) > end; };
  if (is_behind(from)) return fmt::format("--from {} is past the end offset {}{}", from.value, end, time_hint(from.value, now));
  if (from.kind == When::Kind::kTime && from.value > now) return fmt::format("--from {} is in the future", iso_text(from.value));
  // As the most that is wanted it is right, but for a time that lacks its @.
  const std::string hint = until && is_behind(*until) ? time_hint(until->value, now) : "";
  if (hint.empty()) return std::nullopt;
  return fmt::format("--until {} is past the end offset {}{}", until->value, end, hint);
}

class Printer {
 public:
  Printer(ClientContext& context, ConsumeArgs args, RecordFormat format, RecordFilter filter)
      : context_(context), args_(std::move(args)), output_(context, args_, std::move(format)), filter_(std::move(filter)), consumer_(context.cluster, options()) {}

  Task<Result<void>> run(client::TopicPtr topic, When from, std::optional<When> until) {
    WEIR_CO_TRY(const std::vector<PartitionIndex> partitions, parse_partitions(args_.partitions, *topic));
    Result<void> done = co_await find_stretches(topic->name, partitions, from, until);
    for (const Stretch& one : stretches_) consumer_.assign(topic->name, one.partition, {client::Start::Kind::kOffset, one.first.value()});
    if (done) done = co_await print_all();
    co_await consumer_.close();
    co_return done;
  }

 private:
  client::ConsumerOptions options() const {
    client::ConsumerOptions options;
    options.read_committed = args_.read_committed;
    options.passes_gaps = true;
    options.waits_for_topic = args_.follow;
    return options;
  }

  Task<Result<void>> find_stretches(std::string name, std::vector<PartitionIndex> partitions, When from, std::optional<When> until) {
    const auto isolation = args_.read_committed ? client::Isolation::kReadCommitted : client::Isolation::kReadUncommitted;
    WEIR_CO_TRY(const auto ends, co_await context_.admin.list_offsets(name, partitions, client::kLatest, context_.patience(), isolation));
    WEIR_CO_TRY(const auto starts, co_await context_.admin.list_offsets(name, partitions, client::kEarliest, context_.patience(), isolation));
    std::vector<client::PartitionOffset> first_at = starts;
    std::vector<client::PartitionOffset> end_at = ends;
    if (from.kind == When::Kind::kTime) {
      WEIR_CO_TRY(first_at, co_await context_.admin.list_offsets(name, partitions, from.value, context_.patience(), isolation));
    }
    if (until && until->kind == When::Kind::kTime) {
      WEIR_CO_TRY(end_at, co_await context_.admin.list_offsets(name, partitions, until->value, context_.patience(), isolation));
    }
    if (starts.size() != ends.size() || first_at.size() != ends.size() || end_at.size() != ends.size()) {
      co_return fail(ErrorCode::kLeaderNotAvailable, fmt::format("topic \"{}\": cannot fetch the offsets of all partitions", name));
    }
    std::vector<PartitionBounds> bounds;
    for (size_t i = 0; i < ends.size(); ++i) {
      const Offset last = ends[i].offset;
      Stretch one{ends[i].partition, starts[i].offset, last};
      switch (from.kind) {
        case When::Kind::kBeginning: break;
        case When::Kind::kEnd: one.first = last; break;
        case When::Kind::kOffset: one.first = std::max(one.first, Offset(from.value)); break;
        case When::Kind::kLast: one.first = std::max(one.first, Offset(last.value() - std::min(last.value(), from.value))); break;
        case When::Kind::kTime: one.first = first_at[i].offset < Offset(0) ? last : first_at[i].offset; break;
      }
      if (args_.follow) one.end = Offset(INT64_MAX);
      if (args_.follow && one.first > last) one.not_before = std::exchange(one.first, last);
      if (until && until->kind == When::Kind::kOffset) one.end = std::min(last, Offset(until->value));
      if (until && until->kind == When::Kind::kTime && end_at[i].offset >= Offset(0)) one.end = end_at[i].offset;
      if (one.first < one.end) stretches_.push_back(one);
      bounds.push_back({starts[i].offset, last, one.end, end_at[i].timestamp});
    }
    if (const auto odd = behind_the_end(from, until, context_.env.clock.wall_ms(), ends)) {
      report(*odd);
    } else if (stretches_.empty()) {
      if (const auto reason = explain_empty_range(from, until, bounds)) report(fmt::format("nothing to print: {}", *reason));
    } else if (const auto notice = explain_deleted_start(from, bounds)) {
      report(*notice);
    }
    co_return Result<void>();
  }

  // Partitions that the topic got meanwhile: all of what is in them is new.
  Task<void> look_for_partitions() {
    const MonoTime now = context_.env.executor.now();
    if (!args_.follow || !args_.partitions.empty() || now < next_look_) co_return;
    next_look_ = now + kNewPartitionsInterval;
    const auto topics = co_await context_.cluster.refresh({args_.topic}, context_.cluster.one_attempt(context_.patience()));
    if (!topics || topics->empty()) co_return;  // asked again
    for (const client::Partition& one : topics->front()->partitions) {
      if (std::ranges::find(stretches_, one.index, &Stretch::partition) != stretches_.end()) continue;
      stretches_.push_back({one.index, Offset(0), Offset(INT64_MAX), Offset(0)});
      consumer_.assign(args_.topic, one.index, {client::Start::Kind::kBeginning, 0});
    }
  }

  bool is_at_end() {
    if (args_.follow) return false;
    std::erase_if(stretches_, [&](const Stretch& one) {
      const auto position = consumer_.position(args_.topic, one.partition);
      const bool reached = position && *position >= one.end;
      if (reached) consumer_.unassign(args_.topic, one.partition);
      return reached;
    });
    return stretches_.empty();
  }
  // A topic that was made anew while we follow it may have fewer partitions.
  bool is_partition_gone(const Error& error) {
    if (!args_.follow || error.code() != ErrorCode::kUnknownTopicOrPartition || !consumer_.failed()) return false;
    const PartitionIndex gone = consumer_.failed()->index;
    report(fmt::format("{}; continuing with the other partitions", error.message()));
    consumer_.unassign(args_.topic, gone);
    std::erase_if(stretches_, [gone](const Stretch& one) { return one.partition == gone; });
    return true;
  }
  bool write_out() {
    const bool written = write_output(out_);
    out_.clear();
    return written;
  }

  Task<Result<void>> print_all() {
    uint64_t printed = 0;
    uint64_t examined = 0;
    StallReport stalls;
    while (!is_at_end()) {
      co_await look_for_partitions();
      const auto batch = co_await consumer_.poll({Deadline::at(context_.env.executor.now() + 200ms), {}});
      report_gaps(consumer_);
      stalls.update(consumer_, context_.env.executor.now());
      if (!batch && is_partition_gone(batch.error())) continue;
      if (!batch) {
        (void)write_out();
        co_return fail(batch.error());
      }
      if (!*batch) {
        // A reader that is gone is noticed without news too.
        if (is_reader_gone(STDOUT_FILENO)) break;
        continue;
      }
      WEIR_CO_CHECK(co_await output_.prepare((*batch)->records));
      const auto stretch = std::ranges::find(stretches_, (*batch)->partition, &Stretch::partition);
      for (const record::Record& record : (*batch)->records) {
        if (stretch != stretches_.end() && record.offset >= stretch->end) break;
        if (stretch != stretches_.end() && record.offset < stretch->not_before) continue;
        ++examined;
        if (!filter_.holds((*batch)->partition, record)) continue;
        output_.print((*batch)->topic, (*batch)->partition, record, out_);
        if (++printed == args_.max) {
          (void)write_out();
          co_return Result<void>();
        }
      }
      if (!write_out()) break;  // whoever read us has seen enough
    }
    if (printed == 0 && examined > 0) report(fmt::format("nothing to print: no record matches --where ({} read)", examined));
    co_return Result<void>();
  }

  ClientContext& context_;
  ConsumeArgs args_;
  ConsumeOutput output_;
  RecordFilter filter_;
  client::Consumer consumer_;
  std::vector<Stretch> stretches_;
  MonoTime next_look_;  // for new partitions
  std::string out_;
};

}  // namespace

Task<Result<void>> run_consume(ClientContext& context, ConsumeArgs args) {
  const TimestampMs now = context.env.clock.wall_ms();
  WEIR_CO_TRY(const When from, parse_when("--from", args.from.value_or(args.follow ? "end" : "beginning"), now));
  std::optional<When> until;
  if (args.until) {
    if (args.follow) co_return fail(ErrorCode::kInvalidArgument, "--until cannot be used with --follow");
    WEIR_CO_TRY(until, parse_when("--until", *args.until, now));
    if (until->kind == When::Kind::kBeginning || until->kind == When::Kind::kLast) {
      co_return fail(ErrorCode::kInvalidArgument, "invalid value for --until: expected end, an offset or a time");
    }
  }
  WEIR_CO_TRY(RecordFormat format, ConsumeOutput::parse_format(args));
  WEIR_CO_TRY(RecordFilter filter, RecordFilter::parse(args.where, now));
  WEIR_CO_TRY(const client::TopicPtr topic, co_await find_topic(context, args.topic));
  Printer printer(context, std::move(args), std::move(format), std::move(filter));
  co_return co_await printer.run(topic, from, until);
}

namespace {

int consume(const ConsumeArgs& args) {
  if (args.idle_ms && !args.group && !args.share_group) {
    command::report(Error(ErrorCode::kInvalidArgument, "--idle requires --group or --share-group; without a group, weir consume exits at the end of the topic"));
    return kUsage;
  }
  if (args.share_group) return run_client(args, args.cluster, &run_consume_share, OnInterrupt::kStop);
  if (args.group) return run_client(args, args.cluster, &run_consume_group, OnInterrupt::kStop);
  return run_client(args, args.cluster, &run_consume);
}

void declare_consume(OptionList& options, ConsumeArgs& args) {
  options.cluster(args.cluster);
  options.text("topic", args.topic).required();
  options.text("--from", args.from);
  options.text("--until", args.until);
  options.texts("--partition,-p", args.partitions);
  options.texts("--where", args.where);
  options.text("--format", args.format);
  const Option decode = options.flag("--decode", args.decode);
  options.flag("--no-decode", args.no_decode).excludes(decode);
  options.number("--max,-n", args.max);
  const Option follow = options.flag("--follow,-f", args.follow);
  options.flag("--exit-at-end,-e").excludes(follow);  // the default, for those who know it from kcat
  options.flag("--read-committed", args.read_committed);
  const Option group = options.text("--group,-G", args.group);
  options.text("--instance", args.instance).needs(group);
  options.any_of("--assignor", args.assignors, {"range", "roundrobin", "cooperative-sticky"}).needs(group);
  options.duration("--session", args.session_ms, INT32_MAX).needs(group);
  const Option share_group = options.text("--share-group", args.share_group).excludes(group);
  const Option reject = options.flag("--reject", args.reject).needs(share_group);
  options.flag("--release", args.release).needs(share_group).excludes(reject);
  options.duration("--idle", args.idle_ms);
}

}  // namespace

extern constinit const Command kConsumeCommand{"consume", kConsumePage, &command::action<declare_consume, consume>};

}  // namespace weir::cli
