// Rewrites the plan of an endpoint so that it fails only for the rows of its result. An error in any other row would tell the
// caller something about a row that the statement hides. No I/O.
//
// Each step passes its errors on as values (failing_rows.h), and keeps a row if a value in place of the error could satisfy its
// conditions. Only a last step reports them. The statement may therefore restrict its rows anywhere, and in any order.
//
// Invariants: if the original plan has no error, both have the same rows.
#pragma once

#include "weir/sql/optimizer/steps.h"
#include "weir/sql/parser/source_text.h"

namespace weir::sql {

// `plan` is a logical plan. The result has its columns, and may have one more at the end.
//
// Errors: 0A000 for a step that cannot pass errors on; kStatementTooComplex.
Result<PlanPtr> with_deferred_errors(const SourceText& text, Span at, const PlanPtr& plan);
// The same for an expression outside a plan: it fails only if the other operands of AND and OR do not decide it.
ExpressionPtr with_deferred_errors(const ExpressionPtr& expression);

}  // namespace weir::sql
