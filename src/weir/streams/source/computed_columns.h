// Evaluates the computed columns of a source over a batch of decoded records.
//
// Errors: a computed column is an invalid field of a row, and NULL, if its expression fails or reads an invalid field.
#pragma once

#include <cstddef>
#include <span>

#include "weir/streams/plan.h"
#include "weir/streams/source/source_batch.h"

namespace weir::streams {

// Fills those of `columns` that are computed. `columns` is a result of with_dependencies(), and its other members are decoded.
// Appends to the batch's bad fields, which are then no longer ordered.
void compute_columns(const SourceDefinition& source, std::span<const size_t> columns, SourceBatch& batch);

}  // namespace weir::streams
