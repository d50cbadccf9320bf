// The privileges that a frozen version needs for the earlier definitions that it reads.
#include <algorithm>
#include <map>

#include "weir/engine/catalog/objects.h"
#include "weir/engine/catalog/required_privileges.h"
#include "weir/streams/source/source_columns.h"

namespace weir::engine {
namespace {

// Whether the current definition of the source has the same rows, and all columns that the dataflow reads.
bool is_still_shown(const Objects& objects, const DataflowDefinition& dataflow, const streams::SourceDefinition& source) {
  const streams::SourceDefinition* const now = objects.definitions.source(source.name);
  if (now == nullptr || source_options_text(*now) != source_options_text(source)) return false;
  const std::vector<size_t> read = streams::columns_read(*dataflow.plan(), source.name);
  std::vector<size_t> same;
  for (const size_t column : read) {
    const auto found = std::ranges::find(now->schema->fields, source.schema->fields[column]);
    if (found == now->schema->fields.end()) return false;
    same.push_back(static_cast<size_t>(found - now->schema->fields.begin()));
  }
  return derived_columns_text(source, read) == derived_columns_text(*now, same);
}

class EarlierDefinitions {
 public:
  explicit EarlierDefinitions(const Objects& objects) : objects_(objects) {}

  // Returns whether an input of `version` differs from its current definition.
  bool add_inputs(const ObjectEntry& version) {
    const DataflowDefinition* const dataflow = version.frozen ? objects_.dataflow(version) : nullptr;
    if (dataflow == nullptr) return false;
    bool differs = false;
    for (const streams::SourceDefinition& source : dataflow->sources) {
      if (source.name.starts_with(sql::kTopicsSchema) || is_still_shown(objects_, *dataflow, source)) continue;
      required_.push_back({auth::Permission::kRead, source.topic});
      differs = true;
    }
    for (const streams::ViewLayout& view : dataflow->views) {
      const ObjectEntry* const input = objects_.input_of(version, view.name);
      differs = (input != nullptr && input->frozen && add_view(*input)) || differs;
    }
    return differs;
  }
  std::vector<RequiredPrivilege> take() { return std::move(required_); }

 private:
  bool add_view(const ObjectEntry& saved) {
    if (const auto known = differs_.find(&saved); known != differs_.end()) return known->second;
    const ObjectEntry* const now = objects_.entry(saved.name);
    const bool has_other_inputs = add_inputs(saved);
    const bool differs = has_other_inputs || now == nullptr || now->sql != saved.sql || !saved.frozen->edited.empty();
    const sql::Catalog catalog = differs ? catalog_of(saved.recipe) : sql::Catalog();
    if (const sql::ObjectPtr view = catalog.find(saved.name)) required_.append_range(job_privileges(*view, catalog));
    return differs_[&saved] = differs;
  }

  const Objects& objects_;
  std::map<const ObjectEntry*, bool> differs_;
  std::vector<RequiredPrivilege> required_;
};

}  // namespace

std::vector<RequiredPrivilege> earlier_definition_privileges(const Objects& objects, const ObjectEntry& version) {
  EarlierDefinitions earlier(objects);
  earlier.add_inputs(version);
  return earlier.take();
}

}  // namespace weir::engine
