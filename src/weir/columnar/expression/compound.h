// The base class of expressions that have subexpressions.
#pragma once

#include <algorithm>
#include <vector>

#include "weir/base/assert.h"
#include "weir/columnar/expression/expression.h"

namespace weir::columnar {

class Compound : public Expression {
 public:
  // `can_fail`: whether this node can produce row errors of its own.
  Compound(Type type, std::vector<ExpressionPtr> arguments, bool can_fail)
      : Expression(type), arguments_(std::move(arguments)), can_fail_(can_fail) {
    for (const ExpressionPtr& argument : arguments_) {
      can_fail_ = can_fail_ || argument->can_fail();
      depth_ = std::max(depth_, argument->depth() + 1);
      size_ = std::min(size_ + argument->size(), kSizeMax);
    }
  }

  const std::vector<ExpressionPtr>& arguments() const { return arguments_; }
  std::span<const ExpressionPtr> operands() const override { return arguments_; }
  void collect_columns(std::vector<size_t>& columns) const override {
    for (const ExpressionPtr& argument : arguments_) argument->collect_columns(columns);
  }
  bool can_fail() const override { return can_fail_; }
  uint32_t depth() const override { return depth_; }
  uint64_t size() const override { return size_; }

 protected:
  std::vector<ExpressionPtr> substitute_arguments(const std::vector<ExpressionPtr>& by) const {
    std::vector<ExpressionPtr> arguments;
    for (const ExpressionPtr& argument : arguments_) arguments.push_back(argument->substitute(by));
    return arguments;
  }

  // Unwraps the result of a make_ function in substitute(), whose arguments have the types that it has accepted before.
  static ExpressionPtr rebuilt(const Result<ExpressionPtr>& made) {
    WEIR_ASSERT(made.has_value(), made.error().message());
    return *made;
  }

 private:
  static constexpr uint64_t kSizeMax = uint64_t{1} << 40;

  std::vector<ExpressionPtr> arguments_;
  bool can_fail_;
  uint32_t depth_ = 1;
  uint64_t size_ = 1;
};

}  // namespace weir::columnar
