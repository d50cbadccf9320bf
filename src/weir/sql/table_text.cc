#include "weir/sql/table_text.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/sql/binder/options/bind_options.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/statement_options.h"
#include "weir/sql/statement_rewrite.h"
#include "weir/sql/text_edits.h"

namespace weir::sql {
namespace {

void rename_in_watermark(const WatermarkClause& watermark, const std::string& name, TextEdits& edits) {
  edits.replace_name(watermark.column, name);
  const Expr& time = watermark.value->operands.empty() ? *watermark.value : *watermark.value->operands.front();
  if (time.kind == Expr::Kind::kName) edits.replace_name(time.words.front(), name);
}

void rename_in_partition_by(const CreateTableStatement& table, const std::string& from, const std::string& to, TextEdits& edits) {
  const std::span<const Identifier> columns = std::span(table.key).first(partition_by_count(table));
  if (std::ranges::count(columns, from, &Identifier::text) == 0) return;
  std::vector<std::string> names;
  for (const Identifier& column : columns) names.push_back(print_name(column.text == from ? to : column.text));
  edits.replace(find_option(table.options, kPartitionByOption)->value.at,
                print_string(fmt::format("{}", fmt::join(names, ", "))));
}

}  // namespace

std::string unused_field_name(const std::string& name, const std::vector<std::string>& taken) {
  std::string field = name;
  const auto is_same = [&](const std::string& other) { return equals_ignore_case(field, other); };
  for (size_t suffix = 2; std::ranges::any_of(taken, is_same); ++suffix) field = fmt::format("{}_{}", name, suffix);
  return field;
}

TableText::TableText(std::string text) : text_(std::move(text)) {
  Result<std::optional<Statement>> parsed = parse_first_statement(SourceText(text_));
  if (auto* const table = parsed && *parsed ? std::get_if<CreateTableStatement>(&(*parsed)->what) : nullptr)
    syntax_ = std::move(*table);
}

const ColumnDeclaration* TableText::column(std::string_view name) const {
  const auto found = std::ranges::find_if(columns(), [&](const ColumnDeclaration& one) { return one.name.text == name; });
  return found == columns().end() ? nullptr : &*found;
}

const ColumnDeclaration* TableText::column_of_field(std::string_view field) const {
  const ColumnDeclaration* similar = nullptr;
  for (const ColumnDeclaration& one : columns()) {
    if (field_name_of(one) == field) return &one;
    if (similar == nullptr && equals_ignore_case(field_name_of(one), field)) similar = &one;
  }
  return similar;
}

bool TableText::is_key(std::string_view column) const { return std::ranges::count(syntax_.key, column, &Identifier::text) > 0; }

std::optional<std::string> TableText::option(std::string_view name) const {
  const Option* const found = find_option(syntax_.options, name);
  return found == nullptr ? std::nullopt : std::optional(found->value.text);
}

void TableText::apply(const TextEdits& edits) {
  if (!columns().empty()) *this = TableText(edits.apply(text_));
}

void TableText::replace(Span at, std::string text) {
  TextEdits edits;
  edits.replace(at, std::move(text));
  apply(edits);
}

void TableText::remove_element(Span at) {
  const std::vector<Token> tokens = tokens_of(text_);
  const auto begin_of = [](const Token& token) { return token.at.begin; };
  const auto first = std::ranges::lower_bound(tokens, at.begin, {}, begin_of);
  const auto next = std::ranges::lower_bound(tokens, at.end, {}, begin_of);
  if (first[-1].is_symbol(",")) return replace({first[-1].at.begin, at.end}, "");
  if (next->is_symbol(",")) return replace({at.begin, next[1].at.begin}, "");
  replace({first[-3].at.end, next->at.end}, "");
}

void TableText::add(std::string_view element) {
  if (!columns().empty()) *this = TableText(with_table_columns(text_, fmt::format(", {}", element)));
}

void TableText::append_clauses(const std::map<std::string, std::string>& clauses) {
  TextEdits edits;
  for (const ColumnDeclaration& one : columns()) {
    if (const auto clause = clauses.find(one.name.text); clause != clauses.end()) edits.insert(one.at.end, clause->second);
  }
  apply(edits);
}

void TableText::drop_column(const ColumnDeclaration& column) { remove_element(column.at); }

void TableText::rename_column(const ColumnDeclaration& column, const std::string& name) {
  TextEdits edits;
  edits.replace_name(column.name, name);
  if (!column.field) edits.insert(column.at.end, " FROM FIELD " + print_string(column.name.text));
  if (column.field && column.field->text == name) edits.replace(column.field_at, "");
  for (const Identifier& key : syntax_.key) {
    if (key.text == column.name.text) edits.replace_name(key, name);
  }
  if (syntax_.watermark && syntax_.watermark->column.text == column.name.text)
    rename_in_watermark(*syntax_.watermark, name, edits);
  rename_in_partition_by(syntax_, column.name.text, name, edits);
  apply(edits);
}

void TableText::set_type(const ColumnDeclaration& column, std::string_view type, bool keeps_missing_value) {
  TextEdits edits;
  const bool touches_next = column.type.at.end < column.at.end && text_[column.type.at.end] != ' ';
  edits.replace(column.type.at, fmt::format("{}{}", type, touches_next ? " " : ""));
  if (column.is_added && !keeps_missing_value) edits.replace(column.missing_at, "");
  apply(edits);
}

void TableText::drop_key() {
  if (syntax_.key.empty()) return;
  const bool is_in_column = syntax_.key.front().at.begin < syntax_.key_at.begin;
  is_in_column ? replace(syntax_.key_at, "") : remove_element(syntax_.key_at);
}

void TableText::set_option(std::string_view name, std::string_view value) {
  if (const Option* const old = find_option(syntax_.options, name)) return replace(old->value.at, print_string(value));
  const std::string added = fmt::format("{} = {}", name, print_string(value));
  const auto end = syntax_.options.empty() ? static_cast<uint32_t>(text_.size()) : syntax_.options.back().value.at.end;
  replace({end, end}, syntax_.options.empty() ? fmt::format(" WITH ({})", added) : ", " + added);
}

void TableText::drop_option(std::string_view name) {
  if (const Option* const old = find_option(syntax_.options, name)) remove_element({old->name.at.begin, old->value.at.end});
}

}  // namespace weir::sql
