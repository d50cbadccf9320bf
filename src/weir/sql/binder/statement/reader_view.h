// Plain views that use current_user, a setting or the clock. Each query that reads one plans it again, with its own values.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/sql/binder/statement/statements.h"

namespace weir::sql {

struct ReaderView {
  // The catalog of a reader may hide both of these.
  std::string text;
  Catalog inputs;
  std::vector<std::string> reads;
  std::optional<Error> dataflow_error;  // why only ad hoc queries can read it
  bool reads_user = false;
};

// Sets Object::reader_view if the view needs it. The plan of the object has the values of a session without settings.
Result<Prepared> bind_plain_view(const StatementContext& context, const CreateViewStatement& statement);
// Binds a view without that.
Result<Prepared> bind_view_definition(const StatementContext& context, const CreateViewStatement& statement);

// Returns `view` as the statement of the innermost FunctionScope sees it. That statement names it at `at`.
Result<ObjectPtr> view_for_reader(const SourceText& text, Span at, const Catalog& catalog, const ObjectPtr& view);

}  // namespace weir::sql
