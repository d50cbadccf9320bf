#include "weir/connect/cdc/mysql/binlog_decoder.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/sql_state.h"
#include "weir/base/text.h"
#include "weir/base/text_decoder.h"
#include "weir/base/utf8.h"
#include "weir/codec/json.h"
#include "weir/connect/cdc/completeness.h"

namespace weir::connect::cdc {

using mysql::EventKind;

constexpr size_t kCachedBindingsMax = 4096;

BinlogDecoder::BinlogDecoder(const CaptureSettings& settings, const MysqlServer& server, const std::vector<ListedTable>& listed,
                             BinlogPosition position)
    : ChangeRecorder(position_),
      settings_(settings),
      server_(server),
      listed_(listed),
      position_(std::move(position)),
      received_(position_.start()),
      is_replaying_(position_.restart.has_value()) {
  origin_.gtid = "null";
}

void BinlogDecoder::set_tables(std::vector<MysqlTable> tables) {
  WEIR_ASSERT(tables.size() == listed_.size(), tables.size(), listed_.size());
  definitions_ = std::move(tables);
  std::vector<CapturedTable> captured;
  captured.reserve(definitions_.size());
  for (const MysqlTable& table : definitions_) captured.push_back(table.captured);
  replace_tables(std::move(captured), [this](size_t index) {
    const CapturedTable& table = tables_[index];
    TableProgress& progress = position_.tables[index];
    if (table.is_skipped) return lose_change(index);
    if (table.stored_columns.size() == table.columns.size() && !altered_.contains(index)) progress.may_be_replaced = false;
    if (definitions_[index].retyped.empty()) progress.has_unfit_values = false;
    DefinitionSummary seen;
    for (size_t field = 0; field < table.columns.size(); ++field) {
      seen.xmins.push_back(table.columns[field].xmin);
      if (progress.definition && !std::ranges::contains(progress.definition->xmins, seen.xmins.back()))
        outdate_column(index, field);
    }
    progress.definition = std::move(seen);
  });
  for (auto& [id, binding] : bindings_) bind(binding);
}

void BinlogDecoder::abandon_partial_transaction() {
  position_.partial.reset();
  for (size_t table = 0; table < tables_.size(); ++table) {
    if (std::exchange(position_.tables[table].partial_rows, 0) > 0) lose_change(table);
  }
}

const BinlogPosition& BinlogDecoder::position() {
  position_.restart.reset();
  if (is_replaying_ || !prepared_.empty()) position_.restart = prepared_.empty() ? received_ : prepared_.front().before;
  return position_;
}

Visibility BinlogDecoder::begin_chunk() {
  WEIR_ASSERT(!is_in_transaction_);
  if (!merge_.has_horizon()) merge_.set_horizon(++transactions_);
  const Visibility visibility{.xmin = transactions_ + 1, .xmax = transactions_ + 1, .in_progress = {}};
  merge_.observe(visibility);
  return visibility;
}

Result<ChangeRecorder::Outcome> BinlogDecoder::on_event(ByteView bytes) {
  WEIR_ASSERT(!has_step());
  WEIR_TRY(const mysql::Event event, stream_.accept(bytes));
  return dispatch(event);
}

Result<ChangeRecorder::Outcome> BinlogDecoder::take_step() {
  if (queued_.remaining() > 0) {
    WEIR_TRY(const mysql::Event event, mysql::take_event(queued_));
    Result<Outcome> outcome = event.kind() == EventKind::kPayload ? mysql::protocol_violation() : dispatch(event);
    if (queued_.remaining() == 0) queue_ = Bytes();
    return outcome;
  }
  WEIR_ASSERT(is_chunk_due());
  std::optional<Chunk> chunk = merge_.on_marker("");
  WEIR_ASSERT(chunk);
  set_commit_time(position_.valid_from_us != 0 ? position_.valid_from_us : origin_.now_ms * 1000);
  origin_.gtid = "null";
  write_chunk(*chunk);
  return Outcome::kEndBatchAtCommit;
}

Result<ChangeRecorder::Outcome> BinlogDecoder::dispatch(const mysql::Event& event) {
  const EventKind kind = event.kind();
  if (!is_in_transaction_ &&
      !std::ranges::contains(std::array{EventKind::kIgnored, EventKind::kUnknown, EventKind::kGtid, EventKind::kIncident}, kind))
    return mysql::protocol_violation();
  switch (kind) {
    case EventKind::kIgnored: break;
    case EventKind::kUnknown:
      return fail(SqlState::kFeatureNotSupported,
                  fmt::format("the binary log has an event of the unknown type {}; upgrade Weir, or create the source again",
                              event.type));
    case EventKind::kGtid: WEIR_CHECK(begin_transaction(event)); break;
    case EventKind::kQuery: return on_query(event);
    case EventKind::kLoadData: return lose(std::nullopt, "a session logged LOAD DATA as a statement");
    case EventKind::kIncident: {
      const Outcome outcome = lose(std::nullopt, "the server could not log some changes");
      if (is_in_transaction_ && transaction_.is_single_statement) end_transaction();
      return outcome;
    }
    case EventKind::kXaPrepare:
      if (!xa_) return mysql::protocol_violation();
      if (mysql::is_one_phase(event)) return commit_xa(*std::exchange(xa_, {}));
      prepared_.push_back(*std::exchange(xa_, {}));
      end_transaction();
      break;
    case EventKind::kCommit:
      if (xa_) return commit_xa(*std::exchange(xa_, {}));
      end_transaction();
      break;
    case EventKind::kPayload: return on_payload(event);
    case EventKind::kTableMap: on_table_map(event); [[fallthrough]];
    default: return on_rows(event);
  }
  return Outcome::kContinue;
}

Result<void> BinlogDecoder::begin_transaction(const mysql::Event& event) {
  // A crash of MariaDB can leave a transaction without an end, which it has rolled back.
  if (is_in_transaction_ && !is_repeated_) abandon_partial_transaction();
  xa_.reset();
  ending_xid_.reset();
  row_numbers_.clear();
  WEIR_TRY(transaction_, mysql::parse_gtid(event));
  is_in_transaction_ = true;
  origin_.xid = static_cast<uint32_t>(++transactions_);
  origin_.sequence = 0;
  if (transaction_.is_xa) xa_ = {.before = received_};
  if (bindings_.size() > kCachedBindingsMax) bindings_.clear();
  is_repeated_ = is_replaying_ && position_.gtids.contains(transaction_.gtid);
  if (is_repeated_) return {};
  if (position_.partial && position_.partial != transaction_.gtid) abandon_partial_transaction();
  position_.partial = transaction_.gtid;
  origin_.gtid = codec::json_string(transaction_.gtid.text());
  set_commit_time(transaction_.commit_us);
  return {};
}

void BinlogDecoder::end_transaction() {
  WEIR_ASSERT(is_in_transaction_);
  is_in_transaction_ = false;
  xa_.reset();
  std::erase_if(prepared_, [&](const XaTransaction& one) { return one.xid == ending_xid_; });
  received_.add(transaction_.gtid);
  if (!std::exchange(is_repeated_, false)) {
    if (position_.last)
      position_.last->before.add(position_.last->gtid);
    else
      position_.last = {.before = position_.gtids, .gtid = {}};
    position_.last->gtid = transaction_.gtid;
    position_.last->commit_us = transaction_.commit_us;
    position_.gtids.add(transaction_.gtid);
    position_.partial.reset();
    for (TableProgress& table : position_.tables) table.partial_rows = 0;
  }
  is_replaying_ = is_replaying_ && !received_.covers(position_.gtids);
}

ChangeRecorder::Outcome BinlogDecoder::lose(std::optional<size_t> table, std::string_view reason) {
  if (xa_) xa_->is_incomplete = true;  // a snapshot would not see its changes yet
  if (xa_ || is_repeated_) return Outcome::kContinue;
  notice_ = fmt::format("{}, so the source reads {} again; see transaction {}", reason,
                        table ? "table " + listed_[*table].name.text() : "all tables", transaction_.gtid.text());
  const bool is_new = !table || !position_.tables[*table].lacks_rows;
  for (size_t i = table.value_or(0); i < (table ? *table + 1 : tables_.size()); ++i) lose_change(i);
  WEIR_ASSERT(!table || position_.tables[*table].lacks_rows, table.value_or(0));
  // The server's settings may have changed.
  return is_new ? Outcome::kReadCatalog : Outcome::kContinue;
}

Result<ChangeRecorder::Outcome> BinlogDecoder::on_query(const mysql::Event& event) {
  using enum mysql::Statement::Kind;
  WEIR_TRY(const mysql::Query query, mysql::parse_query(event, scratch_));
  // A client whose character set is not UTF-8 usually has MySQL's latin1.
  WEIR_TRY(const std::string text, to_utf8(query.text, is_utf8(query.text) ? Encoding::kUtf8 : Encoding::kWindows1252));
  const mysql::Statement statement = mysql::analyze_statement(text, query.database);
  Outcome outcome = Outcome::kContinue;
  switch (statement.kind) {
    case kXaStart: xa_ = {.before = received_}; [[fallthrough]];
    case kBegin: transaction_.is_single_statement = false; break;
    case kXaEnd:
      if (xa_) xa_->xid = statement.xid;
      break;
    case kXaCommit:
    case kXaRollback: return end_xa(statement.xid, statement.kind == kXaCommit);
    case kCommit: return dispatch(mysql::kCommitEvent);
    case kRollback:
    case kRollbackToSavepoint:
      if (xa_) xa_->is_incomplete = true;
      for (const auto& [table, rows] : row_numbers_) outcome = lose(table, "the log has rows that were rolled back");
      break;
    case kDml: {
      // Tools and hosted services log statements for their own databases. Within ours, a trigger or a view can change any table.
      const auto is_target = [&](const ListedTable& one) {
        return server_.is_same_name(one.name.schema, statement.changes[0].database);
      };
      if (statement.changes.empty() || std::ranges::any_of(listed_, is_target))
        outcome = lose(std::nullopt, "a session logged a statement instead of rows (binlog_format)");
      break;
    }
    case kOther:
      if (!is_repeated_) outcome = on_ddl(statement.changes);
  }
  if (transaction_.is_single_statement || statement.kind == kRollback) end_transaction();
  return outcome;
}

ChangeRecorder::Outcome BinlogDecoder::on_ddl(const std::vector<mysql::TableChange>& changes) {
  using Kind = mysql::TableChange::Kind;
  Outcome outcome = Outcome::kContinue;
  for (const mysql::TableChange& change : changes) {
    for (size_t table = 0; table < listed_.size(); ++table) {
      if (!server_.affects(change, listed_[table].name)) continue;
      if (change.kind == Kind::kTruncate) {
        on_truncate(table);
        return Outcome::kEndBatch;
      }
      outcome = Outcome::kReadCatalog;
      altered_.insert(table);
      on_column_changes(table, change.columns);
      TableProgress& progress = position_.tables[table];
      progress.may_be_replaced = progress.may_be_replaced || change.kind == Kind::kRows;
      if (change.kind != Kind::kRows || progress.generation == 0) continue;
      progress.has_outdated_rows = true;
      progress.fingerprint = 0;
    }
  }
  return outcome;
}

void BinlogDecoder::on_column_changes(size_t table, const std::map<std::string, std::string>& columns) {
  TableProgress& progress = position_.tables[table];
  const auto is_excluded = [&](const std::string& name) {
    return is_excluded_column(settings_, listed_[table].relation, nullptr, name);
  };
  std::map<std::string, std::string> renamed;
  for (const auto& [name, new_name] : columns) {
    for (const std::string& changed : {name, new_name}) {
      if (const std::optional<size_t> field = tables_[table].format.find(changed)) outdate_column(table, *field);
    }
    const std::string& former = progress.renamed_exclusions.contains(name) ? progress.renamed_exclusions.at(name) : name;
    if (new_name.empty() || new_name == former) continue;
    if (is_excluded(former) || is_excluded(new_name))
      renamed[new_name] = former;
    else if (is_excluded(name))
      renamed[new_name] = name;
  }
  for (const auto& [name, new_name] : columns) progress.renamed_exclusions.erase(name);
  progress.renamed_exclusions.merge(renamed);
}

ChangeRecorder::Outcome BinlogDecoder::end_xa(const std::string& xid, bool commits) {
  ending_xid_ = xid;  // the position needs it until its rows are written
  const auto found = std::ranges::find(prepared_, xid, &XaTransaction::xid);
  if (!commits) return commit_xa({});
  if (found == prepared_.end()) return commit_xa({.before = {}, .is_incomplete = true});
  return commit_xa({.before = {}, .events = std::move(found->events), .is_incomplete = found->is_incomplete});
}

ChangeRecorder::Outcome BinlogDecoder::commit_xa(XaTransaction transaction) {
  if (transaction.is_incomplete) transaction.events = {};
  mysql::kCommitEvent.append_to(transaction.events);
  queue_ = std::move(transaction.events).take();
  queued_ = Reader(queue_);
  return transaction.is_incomplete ? lose(std::nullopt, "the rows of an XA transaction are not available") : Outcome::kContinue;
}

Result<ChangeRecorder::Outcome> BinlogDecoder::on_payload(const mysql::Event& event) {
  Result<Bytes> events = mysql::decompress_payload(event, kBufferedBytesMax);
  if (!events && events.error().code() == ErrorCode::kOutputTooLarge) {
    const Outcome outcome = lose(std::nullopt, fmt::format("a compressed transaction exceeds {} MiB", kBufferedBytesMax >> 20));
    end_transaction();
    return outcome;
  }
  WEIR_TRY(queue_, std::move(events));
  queued_ = Reader(queue_);
  return Outcome::kContinue;
}

void BinlogDecoder::on_table_map(const mysql::Event& event) {
  Binding& binding = bindings_[mysql::table_id_of(event)];
  if (!binding.event_body.empty() && equal(binding.event_body, event.body)) return;
  binding = {.event_body = Bytes(event.body.begin(), event.body.end())};
  const mysql::TableMap map = mysql::parse_table_map(event);
  for (size_t table = 0; table < listed_.size(); ++table) {
    if (server_.is_same_name(map.table, listed_[table].name.name) &&
        server_.is_same_name(map.database, listed_[table].name.schema))
      binding.table = table;
  }
  // The table may have had a type that is not supported. Without columns, its rows count as lost.
  if (binding.table) binding.columns = mysql::parse_columns(map, server_.flavor).value_or(binding.columns);
  bind(binding);
}

void BinlogDecoder::bind(Binding& binding) const {
  if (!binding.table) return;
  const MysqlTable& table = definitions_[*binding.table];
  binding.sources.clear();
  binding.missing_fields.clear();
  for (size_t field = 0; field < table.fields.size(); ++field) {
    const MysqlType& current = table.fields[field].type;
    const auto column = std::ranges::find_if(
        binding.columns, [&](const mysql::Column& one) { return equals_ignore_case(one.name, table.fields[field].name); });
    // The event can be older than the table's definition.
    MysqlType logged = column == binding.columns.end() ? MysqlType() : MysqlType::of(*column, current, server_.charsets);
    if (logged.is_supported() && logged.value.encoding == current.value.encoding &&
        is_readable_as(logged.value.type, current.value.type))
      binding.sources.push_back({static_cast<size_t>(column - binding.columns.begin()), field, std::move(logged)});
    else
      binding.missing_fields.push_back(field);
  }
}

void BinlogDecoder::read_image(Reader& in, const Binding& binding, size_t fields, RowImage& image) {
  const size_t columns = binding.columns.size();
  image.values.resize(columns);
  image.decoded.resize(std::max(image.decoded.size(), columns));
  image.converted.resize(std::max(image.converted.size(), fields));
  image.tuple.assign(fields, {});
  const ByteView nulls = in.bytes((columns + 7) / 8);
  for (size_t i = 0; i < columns && !in.failed(); ++i) {
    image.values[i].reset();
    if (!mysql::is_bit_set(nulls, i)) image.values[i] = mysql::read_value(in, binding.columns[i], image.decoded[i]);
  }
  if (in.failed()) return;
  for (const Binding::Source& source : binding.sources) {
    if (const std::optional<std::string_view>& value = image.values[source.column])
      image.tuple[source.field] = source.type.convert(*value, image.converted[source.field]);
  }
}

Result<ChangeRecorder::Outcome> BinlogDecoder::on_rows(const mysql::Event& event) {
  const auto found = bindings_.find(mysql::table_id_of(event));
  if (found == bindings_.end() || !found->second.table) return Outcome::kContinue;
  const Binding& binding = found->second;
  const size_t table = *binding.table;
  const EventKind kind = event.kind();
  if (xa_) {
    size_t bytes = xa_->events.size() + event.body.size();
    for (const XaTransaction& other : prepared_) bytes += other.events.size();
    xa_->is_incomplete = xa_->is_incomplete || bytes > kBufferedBytesMax;
    if (!xa_->is_incomplete) event.append_to(xa_->events);
  }
  if (xa_ || is_repeated_ || kind == EventKind::kTableMap || tables_[table].is_skipped) return Outcome::kContinue;
  if (kind == EventKind::kPartialUpdate) return lose(table, "a session logged parts of JSON values (binlog_row_value_options)");
  WEIR_TRY(const mysql::RowImages images, mysql::parse_rows(event, scratch_));
  if (!images.has_all_columns) return lose(table, "a session logged parts of rows (binlog_row_image)");
  if (binding.columns.empty() || images.columns != binding.columns.size() || binding.columns.front().name.empty())
    return lose(table, "the log does not describe the columns of some rows (binlog_row_metadata)");
  const RowFormat& format = tables_[table].format;
  int64_t& row_number = row_numbers_[table];
  bool is_unfit = false;
  for (Reader in(images.rows); in.remaining() > 0;) {
    if (kind != EventKind::kInsert) read_image(in, binding, format.fields.size(), old_row_);
    if (kind != EventKind::kDelete) read_image(in, binding, format.fields.size(), new_row_);
    if (in.failed()) return lose(table, "the log has a row that cannot be decoded");
    ++origin_.sequence;
    if (++row_number <= position_.tables[table].partial_rows) continue;  // it was written before a restart
    position_.tables[table].partial_rows = row_number;
    const std::optional<Operation> operation =
        begin_row_change(table, format, kind == EventKind::kInsert ? nullptr : &old_row_.tuple,
                         kind == EventKind::kDelete ? nullptr : &new_row_.tuple, true);
    if (!operation) continue;
    is_unfit = is_unfit || !definitions_[table].fits_relation(new_row_.tuple);
    format.write_row(after_, new_row_.tuple);
    write(table, *operation, key_, before_, after_);
  }
  const bool stops = is_unfit && !std::exchange(position_.tables[table].has_unfit_values, true);
  if (binding.missing_fields.empty() || mark_missing_fields(table, binding.missing_fields) == Outcome::kContinue)
    return stops ? Outcome::kReadCatalog : Outcome::kContinue;
  altered_.insert(table);
  return Outcome::kReadCatalog;
}

}  // namespace weir::connect::cdc
