#include "edit_model.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

namespace weir::replay {

struct EditedShape {
  enum class Kind : uint8_t { kRows, kStoredRows, kHashGroups, kSlices, kSessions };

  bool is_grouped() const { return kind >= Kind::kHashGroups; }
  bool closes() const { return is_grouped() && !end.empty(); }

  Kind kind;
  std::string from;
  std::vector<std::string> keys;
  std::string end = {};  // the time at which a row closes, or expires if it is not a group
  bool emits_on_close = false;
  bool has_retractions = false;
};

namespace {

using Outcome = EditModel::Outcome;
using ShapeKind = EditedShape::Kind;

const std::vector<EditedShape>& edited_shapes() {
  using enum EditedShape::Kind;
  const std::string tumble = "TUMBLE(e, at, INTERVAL '10 minutes')";
  const std::string hop = "HOP(e, at, INTERVAL '5 minutes', INTERVAL '15 minutes')";
  const std::string session = "SESSION(e, at, INTERVAL '4 minutes')";
  const std::string just_after = " + INTERVAL '0.000001 seconds'";
  const std::string top =
      "(SELECT k, n, v, row_number() OVER (PARTITION BY k ORDER BY v, n) AS place FROM {}) q WHERE place <= 2";
  static const std::vector<EditedShape> shapes{
      {kRows, "e", {"k"}},
      {kRows, "e", {"k", "at"}, "at"},
      {kRows, "(SELECT e.n, e.k, v, w FROM e UNION ALL SELECT n, k + 1, v, w FROM e) u", {"k"}},
      {.kind = kRows, .from = "t", .keys = {"k", "n"}, .has_retractions = true},
      {.kind = kStoredRows,
       .from = "(SELECT e.k, e.v, t.s FROM e LEFT JOIN t ON e.k = t.n) j",
       .keys = {"k", "s"},
       .has_retractions = true},
      {.kind = kStoredRows,
       .from = "(SELECT * FROM " + fmt::format(fmt::runtime(top), "t") + ") r",
       .keys = {"k", "n"},
       .has_retractions = true},
      {kHashGroups, "e", {"k", "s"}},
      {kHashGroups, "e", {"k", "(v % 2)::numeric"}},
      {.kind = kHashGroups, .from = "t", .keys = {"k", "s"}, .has_retractions = true},
      {kHashGroups, "e", {"k", "at"}, "at" + just_after},
      {kHashGroups, tumble, {"k", "window_end"}, "window_end"},
      {kHashGroups, tumble, {"k", "window_end"}, "window_end", true},
      {kSlices, hop, {"k", "window_end"}, "window_end"},
      {kSlices, hop, {"k", "window_end"}, "window_end", true},
      {kSessions, session, {"k", "window_start", "window_end"}, "window_end" + just_after},
      {kSessions, session, {"k", "window_start", "window_end"}, "window_end" + just_after, true},
  };
  return shapes;
}

std::string model_time(int64_t minutes) { return fmt::format("(TIMESTAMPTZ '2026-01-01' + INTERVAL '{} minutes')", minutes); }

template <typename T>
void rotate_randomly(std::vector<T>& items, Prng& random) {
  std::ranges::rotate(items, items.begin() + random.between(1, std::ssize(items) - 1));
}

}  // namespace

EditModel::EditModel(Prng& random) : shape_(&edited_shapes()[random.below(edited_shapes().size())]), keys_(shape_->keys) {
  for (const std::string& key : keys_) columns_.push_back({.name = new_name(), .argument = key, .is_fixed = true});
  columns_.push_back({.name = new_name(), .function = shape_->is_grouped() ? "sum(" : "", .argument = "v", .is_fixed = true});
  for (uint64_t more = random.below(4); more > 0; --more) columns_.push_back(new_column(random));
  if (shape_->kind == ShapeKind::kStoredRows) condition_ = condition_history_ = "true";
}

bool EditModel::accepts_late_records() const { return shape_->kind != ShapeKind::kSessions; }

void EditModel::add_records(int64_t count) {
  if (shape_->closes() && accepts_late_records())
    on_time_ += fmt::format(" AND (n < {} OR {} > {})", records_, shape_->end, model_time(closed_));
  records_ += count;
}

void EditModel::advance_watermark(int64_t time) { closed_ = std::max(closed_, time - limit_); }

// Each has an argument of its own.
EditModel::Column EditModel::new_column(Prng& random) {
  const std::vector<std::string> functions{"sum(", "sum(", "avg(", "count(", "min(", "max(", "count(DISTINCT ", "sum(DISTINCT "};
  const size_t choices = functions.size() - (shape_->kind == ShapeKind::kSlices ? 2 : 0);
  return {.name = new_name(),
          .function = shape_->is_grouped() ? functions[random.below(choices)] : "",
          .argument = fmt::format("({} + {})", shape_->kind == ShapeKind::kStoredRows ? "v" : "w", serial_)};
}

std::string EditModel::from_now_on(const std::string& before, const std::string& now) const {
  return fmt::format("CASE WHEN n < {} THEN {} ELSE {} END", records_, before, now);
}

std::optional<Outcome> EditModel::edit(Prng& random) {
  keeps_readers_ = false;
  constexpr std::array kEdits{&EditModel::edit_names, &EditModel::edit_columns, &EditModel::edit_conditions,
                              &EditModel::edit_input, &EditModel::edit_limits};
  const std::optional<Outcome> outcome = (this->*kEdits[random.below(kEdits.size())])(random);
  keeps_history_ = outcome == Outcome::kFromNowOn && random.chance(90);
  if (outcome != Outcome::kFromNowOn) return outcome;
  return keeps_history_ && !shape_->has_retractions ? outcome : Outcome::kRebuilt;
}

std::optional<Outcome> EditModel::edit_names(Prng& random) {
  keeps_readers_ = true;
  columns_[random.below(columns_.size())].name = new_name();
  if (random.chance(50)) rotate_randomly(columns_, random);
  if (random.chance(30)) name_ = "view_" + new_name();
  if (random.chance(30) && shape_->is_grouped()) rotate_randomly(keys_, random);
  if (random.chance(40)) {
    source_columns_.insert(source_columns_.begin() + random.between(0, 5), new_name() + " text");
    // A join and a Top-N store columns in the order of the source.
    if (shape_->kind != ShapeKind::kStoredRows) rotate_randomly(source_columns_, random);
  }
  return Outcome::kExact;
}

std::optional<Outcome> EditModel::edit_columns(Prng& random) {
  const auto chosen = columns_.begin() + random.between(0, std::ssize(columns_) - 1);
  if (std::ranges::count(keys_, chosen->argument) > 0) return std::nullopt;
  if (!chosen->is_fixed && random.chance(40)) {
    columns_.erase(chosen);
    return Outcome::kExact;
  }
  if (chosen->addend != 0) return std::nullopt;
  Column added = *chosen;
  added.name = new_name();
  added.is_fixed = false;
  if (added.function == "sum(" && random.chance(70)) return add_known_aggregate(added, random);
  added.addend = serial_;
  columns_.push_back(added);
  return Outcome::kExact;
}

std::optional<Outcome> EditModel::add_known_aggregate(Column column, Prng& random) {
  column.function = random.chance(40) ? "avg(" : "count(";
  if (column.function == "count(" && random.chance(50)) column.argument = column.history = "*";
  const auto is_same = [&](const Column& one) { return one.function == column.function && one.argument == column.argument; };
  if (std::ranges::any_of(columns_, is_same)) return std::nullopt;
  if (shape_->closes()) column.null_until = closed_;
  columns_.push_back(column);
  keeps_readers_ = true;
  return shape_->closes() ? Outcome::kFromNowOn : Outcome::kExact;
}

std::optional<Outcome> EditModel::edit_conditions(Prng& random) {
  // A condition moves into the inputs of a join or a union.
  if (shape_->from.starts_with('(')) return std::nullopt;
  switch (random.below(5)) {
    case 0:
      key_condition_ += fmt::format(" AND k IS DISTINCT FROM {}", std::ranges::count(key_condition_, 'k'));
      return shape_->kind <= ShapeKind::kHashGroups ? Outcome::kExact : Outcome::kRebuilt;
    case 1: return std::exchange(key_condition_, "").empty() ? std::nullopt : std::optional(Outcome::kRebuilt);
    case 2:
      if (!std::exchange(threshold_, std::nullopt)) return std::nullopt;
      return shape_->is_grouped() && !shape_->closes() ? Outcome::kExact : Outcome::kRebuilt;
    default: threshold_ = threshold_.value_or(0) + random.between(1, shape_->is_grouped() ? 12 : 3); return Outcome::kExact;
  }
}

std::optional<Outcome> EditModel::edit_input(Prng& random) {
  if (shape_->kind == ShapeKind::kStoredRows) return std::nullopt;
  Column added = new_column(random);
  Column& chosen = columns_[random.below(columns_.size())];
  if (shape_->is_grouped() && random.chance(10)) {
    keys_.emplace_back("n");
    return Outcome::kRebuilt;
  }
  if (random.chance(30)) {
    condition_ = fmt::format("(w + n + {}) % 4 <> 0", serial_);
    condition_history_ = from_now_on(condition_history_, condition_);
  } else if (!chosen.is_fixed && chosen.argument != "*" &&
             std::ranges::count(columns_, chosen.argument, &Column::argument) == 1) {
    chosen.argument = added.argument;
    chosen.history = from_now_on(chosen.history, chosen.argument);
  } else {
    added.history = from_now_on("NULL", added.argument);
    if (shape_->closes()) added.null_until = closed_;
    columns_.push_back(added);
  }
  return Outcome::kFromNowOn;
}

std::optional<Outcome> EditModel::edit_limits(Prng& random) {
  if (shape_->has_retractions) return std::nullopt;
  if (random.chance(25)) {
    ++delay_days_;
    return shape_->end.empty() ? Outcome::kExact : Outcome::kNewLimits;
  }
  if (!shape_->end.empty() && random.chance(70)) {
    limit_ += limit_ > 10 && random.chance(30) ? -5 : random.between(1, 40);
    return Outcome::kNewLimits;
  }
  const auto needs_its_type = [&](const Column& column) {
    return column.addend != 0 || (shape_->kind == ShapeKind::kSessions && column.function.contains("DISTINCT"));
  };
  if (std::exchange(is_wide_, true) || shape_->from.starts_with('(') || std::ranges::any_of(columns_, needs_its_type))
    return std::nullopt;
  return Outcome::kNewLimits;
}

std::string EditModel::value_of(const Column& column, bool is_expected) const {
  std::string value = column.function + (is_expected ? column.history : column.argument) + (column.function.empty() ? "" : ")");
  if (column.addend != 0) value += fmt::format(" + {}", column.addend);
  if (!is_expected || !column.null_until) return value;
  return fmt::format("CASE WHEN {} > {} THEN {} END", shape_->end, model_time(*column.null_until), value);
}

std::string EditModel::query(bool is_expected) const {
  std::vector<std::string> values;
  for (const Column& column : columns_) values.push_back(value_of(column, is_expected) + " AS " + column.name);
  std::string text = fmt::format("SELECT {} FROM {} WHERE {}{}", fmt::join(values, ", "), shape_->from,
                                 is_expected ? condition_history_ + " AND " + on_time_ : condition_, key_condition_);
  std::vector<std::string> conditions;
  if (threshold_) conditions.push_back(fmt::format("{} > {}", shape_->is_grouped() ? "sum(v)" : "v", *threshold_));
  if (is_expected && !shape_->end.empty() && (shape_->emits_on_close || !shape_->is_grouped()))
    conditions.push_back(fmt::format("{} {} {}", shape_->end, shape_->emits_on_close ? "<=" : ">", model_time(closed_)));
  if (shape_->is_grouped()) text += fmt::format(" GROUP BY {}", fmt::join(keys_, ", "));
  if (!conditions.empty()) text += fmt::format(" {} {}", shape_->is_grouped() ? "HAVING" : "AND", fmt::join(conditions, " AND "));
  return !is_expected && shape_->emits_on_close ? text + " EMIT ON WINDOW CLOSE" : text;
}

std::string EditModel::expected_query() const { return query(true); }

std::string EditModel::reader_query() const {
  const auto name_of = [&](std::string_view argument) {
    return std::ranges::find_if(columns_, [&](const Column& one) { return one.is_fixed && one.argument == argument; })->name;
  };
  return fmt::format("SELECT {} AS k, count(*) AS n, max({}) AS most FROM {} GROUP BY 1", name_of("k"), name_of("v"), name_);
}

std::vector<std::string> EditModel::statements() const {
  std::vector<std::string> options;
  if (!shape_->end.empty())
    options.push_back(fmt::format("{} = '{} minutes'", shape_->closes() ? "allowed_lateness" : "ttl", limit_));
  if (keeps_history_) options.emplace_back("on_change = 'keep_history'");
  return {
      fmt::format("CREATE SOURCE e ({}, w {}, WATERMARK FOR at AS at - INTERVAL '{} days') WITH (topic = 'e', format = 'json')",
                  fmt::join(source_columns_, ", "), is_wide_ ? "bigint" : "int", delay_days_),
      fmt::format("CREATE TABLE t ({}, w int, PRIMARY KEY (n))", fmt::join(source_columns_, ", ")),
      fmt::format("CREATE MATERIALIZED VIEW {} {}AS {}", name_,
                  options.empty() ? "" : fmt::format("WITH ({}) ", fmt::join(options, ", ")), query(false)),
      "CREATE MATERIALIZED VIEW reader AS " + reader_query(), "CREATE SINK forwarded AS SELECT n FROM e"};
}

}  // namespace weir::replay
