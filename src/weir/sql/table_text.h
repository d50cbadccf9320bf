// A CREATE TABLE statement that is being edited. Everything else in the text stays as the user wrote it. No I/O.
//
// Each edit invalidates the references into the syntax. A text that is not such a statement, also after an edit, has no columns
// and ignores edits; binding it reports the error.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/sql/parser/syntax.h"

namespace weir::sql {

class TextEdits;

// The name of the column's field in the records.
inline const std::string& field_name_of(const ColumnDeclaration& column) {
  return column.field ? column.field->text : column.name.text;
}
// `name`, with a suffix if a reader would confuse it with one of `taken`.
std::string unused_field_name(const std::string& name, const std::vector<std::string>& taken);

class TableText {
 public:
  explicit TableText(std::string text);

  const std::string& text() const { return text_; }
  std::string text(Span at) const { return text_.substr(at.begin, at.end - at.begin); }
  const CreateTableStatement& syntax() const { return syntax_; }
  const std::vector<ColumnDeclaration>& columns() const { return syntax_.columns; }
  // These return null if there is none. Like the readers of records, the second prefers an exact match and then ignores case.
  const ColumnDeclaration* column(std::string_view name) const;
  const ColumnDeclaration* column_of_field(std::string_view field) const;
  bool is_key(std::string_view column) const;
  std::optional<std::string> option(std::string_view name) const;

  // Adds a column or a table constraint.
  void add(std::string_view element);
  // `clauses` are by column name, and begin with a space.
  void append_clauses(const std::map<std::string, std::string>& clauses);
  void drop_column(const ColumnDeclaration& column);
  // The column keeps its field.
  void rename_column(const ColumnDeclaration& column, const std::string& name);
  void set_type(const ColumnDeclaration& column, std::string_view type, bool keeps_missing_value);
  void drop_key();
  void set_option(std::string_view name, std::string_view value);
  void drop_option(std::string_view name);

 private:
  void apply(const TextEdits& edits);
  void replace(Span at, std::string text);
  // Removes an element of a list with its comma, or the whole WITH clause with its only option.
  void remove_element(Span at);

  std::string text_;
  CreateTableStatement syntax_;
};

}  // namespace weir::sql
