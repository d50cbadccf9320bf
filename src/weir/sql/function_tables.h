// All tables of functions. pg_proc lists their rows, and the shell and the web console complete names from pg_proc.
//
// Invariants: every function that a query can call is listed; pg_catalog/system_functions_test.cc checks that.
#pragma once

#include "weir/columnar/expression/signature.h"

namespace weir::sql {

void list_special_functions(columnar::Signatures& list);     // binder/expression/bind_call.cc
void list_window_functions(columnar::Signatures& list);      // planner/clause_window.cc
void list_composite_aggregates(columnar::Signatures& list);  // binder/expression/bind_aggregate.cc
void list_extended_aggregates(columnar::Signatures& list);   // binder/expression/bind_extended_aggregate.cc
void list_session_functions(columnar::Signatures& list);     // pg_catalog/session_functions.cc
void list_catalog_functions(columnar::Signatures& list);     // pg_catalog/catalog_functions.cc

// In the order in which a call is resolved: the aggregate corr() hides the array function that computes it.
inline constexpr void (*kFunctionTables[])(columnar::Signatures&) = {
    list_special_functions,          list_window_functions,           list_composite_aggregates, list_extended_aggregates,
    columnar::list_basic_aggregates, list_session_functions,          list_catalog_functions,    columnar::list_special_forms,
    columnar::list_array_functions,  columnar::list_scalar_functions,
};

}  // namespace weir::sql
