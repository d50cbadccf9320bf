// Marks that this thread plans a statement for all values of its parameters (sql/generic_plan.h).
//
// Owner: a local variable of a function that does not suspend.
#pragma once

#include <cstddef>
#include <optional>
#include <utility>

namespace weir::columnar {

class GenericPlanning {
 public:
  GenericPlanning() : outer_(std::exchange(current_, this)) {}
  GenericPlanning(const GenericPlanning&) = delete;
  GenericPlanning& operator=(const GenericPlanning&) = delete;
  ~GenericPlanning() { current_ = outer_; }

  // Ends the inference of types. From now on the binder creates typed parameters, and now() is the one after the last.
  void use_typed_parameters(size_t count) { parameter_count_ = count; }
  // Nullopt unless typed parameters are in use on this thread.
  static std::optional<size_t> parameter_count() { return current_ == nullptr ? std::nullopt : current_->parameter_count_; }

  static bool is_active() { return current_ != nullptr; }

  // Records that the plan could differ from the one for literals, or from the one of a later execution.
  static void reject() {
    if (current_ != nullptr) current_->is_rejected_ = true;
  }
  bool is_rejected() const { return is_rejected_; }

 private:
  static constinit inline thread_local GenericPlanning* current_ = nullptr;
  GenericPlanning* outer_;
  std::optional<size_t> parameter_count_;
  bool is_rejected_ = false;
};

}  // namespace weir::columnar
