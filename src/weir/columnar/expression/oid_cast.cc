// Casts between OID alias types, as in 'orders'::regclass::oid. They change the type but not the value.
#include "weir/columnar/expression/compound.h"
#include "weir/columnar/expression/expression_form.h"
#include "weir/columnar/expression/special_form.h"

namespace weir::columnar {
namespace {

class OidCast final : public Compound {
 public:
  OidCast(ExpressionPtr value, Type type) : Compound(type, {std::move(value)}, false) {}

  ColumnPtr evaluate(const Batch& batch, Selection selected, RowErrors& errors) const override {
    return arguments()[0]->evaluate(batch, selected, errors);
  }
  ExpressionForm form() const override { return {OidCastForm{}}; }
  std::string text() const override { return arguments()[0]->text(); }
  ExpressionPtr substitute(const std::vector<ExpressionPtr>& by) const override {
    return make_oid_cast(substitute_arguments(by)[0], type());
  }
};

}  // namespace

ExpressionPtr make_oid_cast(ExpressionPtr value, Type type) {
  if (value->type() == type) return value;
  const Value* const known = value->literal();
  if (known != nullptr && value->parameter() == nullptr) return make_literal({type, known->datum});
  return std::make_shared<OidCast>(std::move(value), type);
}

ExpressionPtr restore(const OidCastForm& /*form*/, const Type& type, Operands operands) {
  if (operands.size() != 1 || !have_kind(operands, type.kind)) return nullptr;
  return std::make_shared<OidCast>(std::move(operands[0]), type);
}

}  // namespace weir::columnar
