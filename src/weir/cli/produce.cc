// weir produce: lines of standard input or of files become records.
#include <cstdio>
#include <deque>

#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/cli/cluster_command.h"
#include "weir/cli/input_lines.h"
#include "weir/cli/line_outcomes.h"
#include "weir/cli/produce_line.h"
#include "weir/cli/record_format.h"
#include "weir/cli/record_time.h"
#include "weir/client/transaction.h"
#include "weir/command/json_text.h"
#include "weir/command/progress.h"
#include "weir/command/words.h"
#include "weir/intake/written_dates.h"

namespace weir::cli {

using command::Progress;
using command::parse_pair;
using command::report_hint;

namespace {

constexpr std::string_view kProducePage = R"(weir produce: write each line of standard input or of files to a topic

usage: weir produce TOPIC [FILE...] [options]

input
  FILE                        read these files instead of standard input; - means standard input
  -k, --separator TEXT        separator between key and value (\t for TAB); by default the whole line is the value
  --input json                read one JSON object per line, as written by weir consume --json: key, value, headers
                              and timestamp; use key_base64 and value_base64 for binary data; a value that is not
                              a string is stored as JSON. If the input is a JSON array, each element is a value
  --records FIELD             store each element of this array of a JSON document, such as features in GeoJSON;
                              auto finds the array
  --input csv                 store each row of a CSV file as a JSON object with typed values
  --whole                     send each file as one record
  --empty-is-null, -Z         send an empty key or value as null; a null value is a tombstone

CSV (detected from the file unless specified)
  --delimiter CHARACTER       comma, semicolon, tab, pipe, none or any ASCII character
  --decimal MARK              point or comma
  --date-order ORDER          dmy or mdy: store dates such as 04.03.2025 as YYYY-MM-DD
  --encoding NAME             utf-8, utf-16 or windows-1252
  --skip-lines N              the number of lines above the header
  --columns NAME,...          the column names of a file without a header
  --text-columns NAME,...     store the values of these columns as strings

records
  --key KEY                   use this key for every record
  --header KEY=VALUE          add a header to every record; repeatable
  --partition N, -p N         send all records to this partition (default: hash the key as Kafka does; records
                              without a key rotate through the partitions)
  --keep-partition            with --input json, send each record to the partition in its "partition" field
  --compression CODEC         none (default), gzip, snappy, lz4 or zstd
  --acks ACKS                 all (default), 1 or 0

transactions
  --transactional-id ID       write in a transaction, so that read_committed consumers see all records or none;
                              a later producer with the same ID fences this one
  --transaction-size N        commit every N records instead of once at the end
  --transaction-timeout TIME  the cluster aborts a transaction after this time (default 1m; brokers allow up to
                              15m by default)

  {connection options}
  --json                      print one JSON object

With --acks all, every record is stored exactly once and in order, even if connections fail. Ctrl-C stops reading
and flushes the records already read; with --transactional-id, it aborts the open transaction.

examples
  echo hello | weir produce greetings
  weir demo events --count 100000 | weir produce shop -k '\t' --compression lz4
  weir consume clicks --json | weir produce copy --input json
  echo '{"key":"a","value":{"n":1},"headers":{"trace":"7"}}' | weir produce clicks --input json
  weir produce prices prices.csv --input csv --transactional-id price-list
)";

struct ProduceArgs {
  ClusterArgs cluster;
  std::string topic;
  std::vector<std::string> files;        // none: standard input
  std::string input;                     // lines, json or csv; if empty, lines with a hint
  std::string records;
  codec::CsvOptions csv;
  bool has_csv_option = false;
  bool whole = false;                    // a file is a record
  std::optional<std::string> separator;  // between key and value
  bool empty_is_null = false;
  bool keep_partition = false;
  std::optional<std::string> key;        // of every record
  std::vector<std::string> headers;      // key=value
  std::optional<int32_t> partition;
  std::string compression = "none";
  std::string acks = "all";
  std::optional<std::string> transactional_id;
  std::optional<int64_t> transaction_size;  // none: all in one
  int64_t transaction_timeout_ms = 60'000;
};

constexpr uint64_t kRecordsPerLook = 1024;
constexpr Duration kFlushAfterInterrupt = 5s;
constexpr size_t kUnconfirmedMax = 100'000;
constexpr size_t kBatchBytes = 128 << 10;

class LineProducer {
 public:
  using Headers = std::vector<std::pair<std::string, std::string>>;

  LineProducer(ClientContext& context, ProduceArgs args, client::ProducerOptions options, Headers headers)
      : context_(context), args_(std::move(args)), lines_(context.env, args_.files, args_.whole), outcomes_(lines_.names(), !args_.whole), committed_(outcomes_), pairs_(std::move(headers)) {
    if (args_.transactional_id) {
      transaction_.emplace(context.cluster, client::TransactionOptions{*args_.transactional_id, args_.transaction_timeout_ms * 1ms, options});
    } else {
      producer_.emplace(context.cluster, options);
    }
  }

  Task<Result<void>> run() {
    rules_.json = args_.input == "json" || !args_.records.empty();
    if (args_.separator) rules_.separator = unescape(*args_.separator);
    rules_.empty_is_null = args_.empty_is_null;
    rules_.keeps_partition = args_.keep_partition;
    for (const auto& [key, value] : pairs_) headers_.push_back({key, as_bytes(value)});
    if (lines_.is_terminal()) report_hint(rules_.json ? "enter one JSON object per line; press Ctrl-D to finish" : "enter one record per line; press Ctrl-D to finish");
    began_ = context_.env.executor.now();
    InputOptions input{.csv = args_.csv, .records = args_.records};
    if (args_.input == "csv" && !args_.csv.date_order)
      input.written_dates = co_await intake::find_written_dates(&context_.cluster, args_.topic, context_.stop);
    Result<void> read = co_await lines_.prepare(input_format(), std::move(input), context_.stop);
    if (!read) outcomes_.on_failed(lines_.place(), read.error());
    if (!read) read = fail(outcomes_.first_failure().value_or(read.error()));
    if (read && transaction_) read = co_await transaction_->begin({Deadline::never(), context_.stop});
    if (!read) {
      if (producer_) co_await producer_->close();
      else co_await transaction_->close();
      co_return read;
    }
    read = co_await send_input();
    if (transaction_) read = co_await end_transaction(std::move(read));
    else (void)co_await producer_->flush({Deadline::never(), context_.stop});
    const bool is_interrupted = context_.stop.stop_requested();
    if (is_interrupted && producer_) (void)co_await producer_->flush(after_interrupt());
    const uint64_t unknown = co_await settle_all();
    if (producer_) co_await producer_->close();
    else co_await transaction_->close();
    progress_.finish();
    if (is_commit_unknown_) co_return fail(committed_.unknown_commit_error(first_, static_cast<uint64_t>(in_transaction_)));
    // Why a line was not taken: the broker said so, or it is no record.
    if (!read && read.error().code() != ErrorCode::kCancelled) outcomes_.on_failed(lines_.place(), read.error());
    if (!read) outcomes_.on_input_abandoned();
    if (const std::optional<Error> refusal = outcomes_.first_failure()) {
      const Error error = refusal->about(ErrorResource::kTopic, args_.topic);
      co_return fail(error.about(ErrorResource::kTransactionalId, args_.transactional_id.value_or("")));
    }
    if (unknown > 0) {
      co_return fail(ErrorCode::kDeadlineExceeded, fmt::format("interrupted: of {} records read, {} may not have been stored", sent_, unknown));
    }
    report_result(context_.env.executor.now() - began_);
    if (is_interrupted) co_return fail(ErrorCode::kCancelled);
    co_return Result<void>();
  }

 private:
  struct Sent {
    client::Delivery delivery;
    LinePosition place;
  };

  InputLines::Format input_format() const {
    using enum InputLines::Format;
    if (!rules_.json && args_.input.empty()) return args_.separator || lines_.is_terminal() ? kLines : kLinesWithHint;
    return args_.input == "csv" ? kCsv : rules_.json ? kJson : kLines;
  }

  Task<Result<void>> send_input() {
    for (;;) {
      WEIR_CO_TRY(const auto line, co_await lines_.next(context_.stop));
      if (!line) co_return Result<void>();
      if (!args_.whole && is_blank(*line, rules_)) continue;
      WEIR_CO_CHECK(co_await send_line(*line));
      if (!lines_.is_terminal() && sent_ % kRecordsPerLook == 0) show_progress();
    }
  }

  // Errors: kCancelled when a record before was refused.
  Task<Result<void>> send_line(std::string_view line) {
    const auto parsed = args_.whole || lines_.has_values() ? LineRecord{.value = std::string(line)} : parse_line(line, rules_);
    if (!parsed) co_return fail(parsed.error());
    if (parsed->timestamp != kNoTimestamp) co_await look_at_time(parsed->timestamp);
    client::OutRecord record;
    record.topic = args_.topic;
    if (parsed->partition) record.partition = PartitionIndex(*parsed->partition);
    if (args_.partition) record.partition = PartitionIndex(*args_.partition);
    if (parsed->key) record.key = as_bytes(*parsed->key);
    if (args_.key) record.key = as_bytes(*args_.key);
    if (parsed->value) record.value = as_bytes(*parsed->value);
    record.timestamp = parsed->timestamp;
    record.headers = headers_;
    std::vector<record::Header> own;
    if (!parsed->headers.empty()) {
      own = headers_;
      for (const auto& [key, value] : parsed->headers) own.push_back({key, value ? std::optional<ByteView>(as_bytes(*value)) : std::nullopt});
      record.headers = own;
    }
    const client::Patience patience{Deadline::never(), context_.stop};
    if (transaction_ && in_transaction_++ == 0) first_ = lines_.place();
    WEIR_CO_TRY(client::Delivery delivery, transaction_ ? co_await transaction_->send(record, patience) : co_await producer_->send(record, patience));
    ++sent_;
    deliveries_.push_back({std::move(delivery), lines_.place()});
    if (deliveries_.size() >= kUnconfirmedMax) WEIR_CO_CHECK(co_await confirm(kUnconfirmedMax / 2));
    if (in_transaction_ != args_.transaction_size.value_or(0) || !transaction_) co_return Result<void>();
    WEIR_CO_CHECK(co_await commit(patience));
    co_return co_await transaction_->begin(patience);
  }

  client::Patience after_interrupt() const { return {Deadline::at(context_.env.executor.now() + kFlushAfterInterrupt), {}}; }

  Task<Result<void>> commit(client::Patience patience) {
    WEIR_CO_CHECK(co_await transaction_->commit(patience));
    (void)co_await settle_all();
    committed_ = outcomes_;
    if (in_transaction_ > 0) ++transactions_;
    in_transaction_ = 0;
    co_return Result<void>();
  }

  // Commits the last one when all was read and taken; else nothing of it is stored. Returns what went wrong first.
  Task<Result<void>> end_transaction(Result<void> read) {
    if (read) read = co_await commit({Deadline::never(), context_.stop});
    if (read) co_return read;
    // Ctrl-C came while the answer was on its way: what was asked for is asked again.
    if (transaction_->state() == client::TransactionState::kUndecided && co_await commit(after_interrupt())) co_return read;
    if (transaction_->state() == client::TransactionState::kUndecided) {
      is_commit_unknown_ = in_transaction_ > 0;  // the outcome of an empty transaction does not matter
      co_return read;
    }
    // Where this fails, the cluster does it after the timeout.
    if (transaction_->state() != client::TransactionState::kFatal) (void)co_await transaction_->abort(after_interrupt());
    co_await take_back();
    if (outcomes_.first_failure()) co_return fail(ErrorCode::kCancelled);
    co_return read;
  }

  // The lines of the open transaction are not stored, and the reason is the first record that was refused.
  Task<void> take_back() {
    outcomes_ = committed_;
    if (in_transaction_ > 0) outcomes_.on_failed(first_, Error(ErrorCode::kCancelled));
    for (Sent& one : deliveries_) {
      if (!one.delivery.is_done()) continue;
      const auto stored = co_await one.delivery.wait(context_.env.executor, {});
      outcomes_.on_failed(one.place, stored ? Error(ErrorCode::kCancelled) : stored.error());
    }
    deliveries_.clear();
  }

  // Once, for the first record whose time looks wrong.
  Task<void> look_at_time(TimestampMs timestamp) {
    if (has_warned_) co_return;
    if (!knows_retention_) retention_ms_ = co_await fetch_retention_ms(context_, args_.topic);
    knows_retention_ = true;
    const std::optional<std::string> odd = timestamp_warning(timestamp, context_.env.clock.wall_ms(), retention_ms_);
    if (!odd) co_return;
    has_warned_ = true;
    report_warning(fmt::format("line {} of {}: {}", lines_.place().line, lines_.names().at(lines_.place().input), *odd));
  }

  // Waits until at most `left` records are unsettled. Errors: kCancelled when one was refused; it is still the first of deliveries_.
  Task<Result<void>> confirm(size_t left) {
    while (deliveries_.size() > left) {
      const auto stored = co_await deliveries_.front().delivery.wait(context_.env.executor, {Deadline::never(), context_.stop});
      if (!stored) co_return fail(ErrorCode::kCancelled);
      outcomes_.on_stored(deliveries_.front().place);
      deliveries_.pop_front();
    }
    co_return Result<void>();
  }

  // What became of all that was sent. Returns how many records nobody can tell it of.
  Task<uint64_t> settle_all() {
    uint64_t unknown = 0;
    for (Sent& one : deliveries_) {
      if (!one.delivery.is_done()) {
        ++unknown;
        continue;
      }
      const auto stored = co_await one.delivery.wait(context_.env.executor, {});
      if (stored) outcomes_.on_stored(one.place);
      else outcomes_.on_failed(one.place, stored.error());
    }
    deliveries_.clear();
    co_return unknown;
  }

  void show_progress() {
    const MonoTime now = context_.env.executor.now();
    const auto total = lines_.bytes_total();
    progress_.show({.what = "produce", .done = total ? lines_.bytes_read() : sent_, .total = total, .counts_bytes = total.has_value(), .elapsed = now - began_}, now);
  }

  void report_result(Duration took) {
    const double seconds = static_cast<double>(took.count()) / 1e9;
    const uint64_t stored = outcomes_.stored_count();
    if (args_.cluster.json) {
      const std::string transactions = transaction_ ? fmt::format(",\"transactions\":{}", transactions_) : "";
      fmt::print("{{\"topic\":{},\"records\":{}{},\"seconds\":{:.3f}}}\n", json_string(args_.topic), stored, transactions, seconds);
    } else {
      const std::string transactions = transaction_ ? fmt::format(", {}", counted(transactions_, "transaction")) : "";
      fmt::print(stderr, "{} record{} in {}{} ({:.2f} s)\n", stored, stored == 1 ? "" : "s", args_.topic, transactions, seconds);
    }
  }

  ClientContext& context_;
  ProduceArgs args_;
  InputLines lines_;
  LineRules rules_;
  std::optional<client::Producer> producer_;        // one of these two
  std::optional<client::Transaction> transaction_;
  LineOutcomes outcomes_;
  LineOutcomes committed_;          // before the open transaction
  LinePosition first_;              // of the open transaction
  int64_t in_transaction_ = 0;   // records
  uint64_t transactions_ = 0;    // committed
  Headers pairs_;  // of every record
  std::vector<record::Header> headers_;
  std::deque<Sent> deliveries_;  // of which nobody has asked yet, in the order of their lines
  Progress progress_;
  MonoTime began_;
  uint64_t sent_ = 0;
  std::optional<int64_t> retention_ms_;
  bool knows_retention_ = false;
  bool has_warned_ = false;
  bool is_commit_unknown_ = false;
};

Task<Result<void>> produce(ClientContext& context, ProduceArgs args) {
  const auto compression = codec::compression_named(args.compression);
  WEIR_ASSERT(compression.has_value());  // the command line checked it
  client::ProducerOptions options;
  options.compression = *compression;
  options.batch_bytes = kBatchBytes;
  options.acks = args.acks == "0" ? 0 : args.acks == "1" ? 1 : -1;
  options.idempotent = options.acks == -1;
  options.ends_at_failure = true;
  if (args.whole && (args.separator || args.input == "json")) {
    co_return fail(ErrorCode::kInvalidArgument, "--whole cannot be used with --separator or --input json");
  }
  if (args.input == "csv" && (args.whole || args.separator)) {
    co_return fail(ErrorCode::kInvalidArgument, "--input csv cannot be used with --whole or --separator; --delimiter sets the character between fields");
  }
  if (!args.records.empty() && (args.whole || args.separator || (!args.input.empty() && args.input != "json")))
    co_return fail(ErrorCode::kInvalidArgument, "--records reads JSON, so it cannot be used with --whole, --separator or another --input");
  if (args.has_csv_option && args.input != "csv") co_return fail(ErrorCode::kInvalidArgument, "the CSV options require --input csv");
  if (args.separator && args.separator->empty()) co_return fail(ErrorCode::kInvalidArgument, "--separator must not be empty");
  if (args.transactional_id && (args.transactional_id->empty() || args.acks != "all")) {
    co_return fail(ErrorCode::kInvalidArgument, "--transactional-id must not be empty, and requires --acks all");
  }
  WEIR_CO_CHECK(InputLines::check(args.files));
  LineProducer::Headers headers;
  for (const std::string& text : args.headers) {
    WEIR_CO_TRY(auto pair, parse_pair(text));
    headers.push_back(std::move(pair));
  }
  WEIR_CO_CHECK(co_await find_topic(context, args.topic));
  LineProducer lines(context, std::move(args), options, std::move(headers));
  co_return co_await lines.run();
}

void declare_produce(OptionList& options, ProduceArgs& args) {
  options.cluster(args.cluster);
  options.text("topic", args.topic).required();
  options.texts("files", args.files);
  options.one_of("--input", args.input, {"lines", "json", "csv"});
  for (const std::string_view name : codec::CsvOptions::kNames) {
    options.parsed(fmt::format("--{}", name).c_str(), [&args, name](const std::string& value) {
      args.has_csv_option = true;
      return args.csv.set(name, value);
    });
  }
  options.text("--records", args.records);
  options.flag("--whole", args.whole);
  options.text("-k,--separator", args.separator);
  options.flag("--empty-is-null,-Z", args.empty_is_null);
  options.flag("--keep-partition", args.keep_partition);
  options.text("--key", args.key);
  options.texts("--header", args.headers);
  options.number("--partition,-p", args.partition, 0, INT32_MAX);
  options.compression(args.compression);
  options.one_of("--acks", args.acks, {"all", "1", "0"});
  const Option id = options.text("--transactional-id", args.transactional_id);
  options.number("--transaction-size", args.transaction_size, 1, INT64_MAX).needs(id);
  options.duration("--transaction-timeout", args.transaction_timeout_ms, INT32_MAX).needs(id);
}

}  // namespace

extern constinit const Command kProduceCommand{"produce", kProducePage,
                                               &with_cluster<declare_produce, produce, OnInterrupt::kStop>};

}  // namespace weir::cli
