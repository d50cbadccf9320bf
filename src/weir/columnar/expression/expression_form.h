// An expression as plain data. Its form, its type and its operands determine what it computes, so it can be stored and restored
// without the binder: restore() resolves no overload, adds no cast and folds no constant.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "weir/columnar/expression/expression.h"
#include "weir/columnar/row.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar {

using Datum = decltype(Value::datum);
using Operands = std::vector<ExpressionPtr>;

struct ColumnForm {
  size_t index = 0;
  std::string name = {};
};
struct LiteralForm {
  Datum datum = {};
};
// The kernel is the one with this name and revision for the types of the operands and of the result.
struct CallForm {
  std::string function = {};
  int revision = 1;
  ZoneContext context = {};
};
struct ArrayCallForm {
  std::string function = {};
  ZoneContext context = {};
};
struct ArrayCastForm {
  ExpressionPtr element = {};  // casts column 0; null for a cast to text or jsonb
  ZoneContext context = {};
};
struct QuantifiedForm {
  ExpressionPtr test = {};  // compares column 0, the value, with column 1, an element
  bool is_all = false;
  ZoneContext context = {};
};
struct JunctionForm {
  bool is_and = false;
};
struct InListForm {
  std::vector<Datum> values = {};  // ascending, without duplicates and NULL
  bool has_null = false;
};
struct TryCastForm {
  ExpressionPtr cast = {};  // converts column 0
};
struct CollectedForm {
  std::vector<SortOrder> orders = {};  // of the operands after the first
  bool is_keyed = false;
  bool shows_direction = false;
};
// The first three expressions of failure.h.
struct CatchForm {
  enum class Outcome : uint8_t { kValueOrNull, kTrueOrFailed, kFailure };
  Outcome outcome = Outcome::kValueOrNull;
};
struct FiniteOffsetForm {
  ExpressionPtr literal = {};
};
struct CaseForm {};
struct CoalesceForm {};
struct ConcatForm {};
struct OidCastForm {};
struct PercentileBucketForm {};
struct UnlessFailedForm {};

// Monostate for an expression that is valid only during its statement, such as a parameter, and for one of another module.
struct ExpressionForm {
  std::variant<std::monostate, ColumnForm, LiteralForm, CallForm, ArrayCallForm, ArrayCastForm, QuantifiedForm, JunctionForm,
               InListForm, TryCastForm, CollectedForm, CatchForm, FiniteOffsetForm, CaseForm, CoalesceForm, ConcatForm,
               OidCastForm, PercentileBucketForm, UnlessFailedForm>
      what = {};
};

// Each is defined beside its expression. They return null if the function is unknown, or the operands do not fit. No operand may
// be null. The result may have another type than `type`, which the caller must check.
ExpressionPtr restore(const ColumnForm& form, const Type& type, Operands operands);
ExpressionPtr restore(const LiteralForm& form, const Type& type, Operands operands);
ExpressionPtr restore(const CallForm& form, const Type& type, Operands operands);
ExpressionPtr restore(const ArrayCallForm& form, const Type& type, Operands operands);
ExpressionPtr restore(const ArrayCastForm& form, const Type& type, Operands operands);
ExpressionPtr restore(const QuantifiedForm& form, const Type& type, Operands operands);
ExpressionPtr restore(const JunctionForm& form, const Type& type, Operands operands);
ExpressionPtr restore(const InListForm& form, const Type& type, Operands operands);
ExpressionPtr restore(const TryCastForm& form, const Type& type, Operands operands);
ExpressionPtr restore(const CollectedForm& form, const Type& type, Operands operands);
ExpressionPtr restore(const CatchForm& form, const Type& type, Operands operands);
ExpressionPtr restore(const FiniteOffsetForm& form, const Type& type, Operands operands);
ExpressionPtr restore(const CaseForm& form, const Type& type, Operands operands);
ExpressionPtr restore(const CoalesceForm& form, const Type& type, Operands operands);
ExpressionPtr restore(const ConcatForm& form, const Type& type, Operands operands);
ExpressionPtr restore(const OidCastForm& form, const Type& type, Operands operands);
ExpressionPtr restore(const PercentileBucketForm& form, const Type& type, Operands operands);
ExpressionPtr restore(const UnlessFailedForm& form, const Type& type, Operands operands);

// Whether `datum` is NULL, or has the representation of `type`.
bool is_datum_of(const Datum& datum, const Type& type);
// Whether all operands have this type, apart from its modifiers.
bool have_kind(std::span<const ExpressionPtr> operands, TypeKind kind);

}  // namespace weir::columnar
