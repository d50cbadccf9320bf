// PostgreSQL's type resolution rules: implicit casts, overload resolution and common types.
#include <algorithm>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/columnar/expression/overloads.h"
#include "weir/columnar/expression/special_form.h"
#include "weir/columnar/functions/function.h"
#include "weir/columnar/hinted_error.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

struct Pair {
  TypeKind from;
  TypeKind to;
};
constexpr Pair kImplicitCasts[] = {
    {kSmallint, kInteger}, {kSmallint, kBigint},  {kSmallint, kNumeric},      {kSmallint, kFloat8}, {kInteger, kBigint},
    {kInteger, kNumeric},  {kInteger, kFloat8},   {kBigint, kNumeric},        {kBigint, kFloat8},   {kNumeric, kFloat8},
    {kDate, kTimestamp},   {kDate, kTimestamptz}, {kTimestamp, kTimestamptz}, {kSmallint, kFloat4}, {kInteger, kFloat4},
    {kBigint, kFloat4},    {kNumeric, kFloat4},   {kFloat4, kFloat8},         {kTime, kInterval},
};

// PostgreSQL's type categories. Each has a preferred type.
enum class Category : uint8_t { kNone, kBooleans, kNumbers, kTexts, kTimes, kSpans, kOthers };

Category category_of(TypeKind kind) {
  switch (kind) {
    case kUnknown: return Category::kNone;
    case kBoolean: return Category::kBooleans;
    case kText: return Category::kTexts;
    case kDate:
    case kTime:
    case kTimestamp:
    case kTimestamptz: return Category::kTimes;
    case kInterval: return Category::kSpans;
    case kUuid:
    case kBytea:
    case kJsonb:
    case kArray: return Category::kOthers;
    default: return Category::kNumbers;
  }
}

bool is_preferred(TypeKind kind) {
  return kind == kFloat8 || kind == kText || kind == kTimestamptz || kind == kInterval || kind == kBoolean;
}

// Whether no other type of its category is implicitly converted to or from this one.
bool is_alone_in_category(TypeKind kind) { return kind == kTime || kind == kUuid || kind == kBytea; }

using Kinds = std::span<const TypeKind>;
struct Overload {
  Kinds parameters;
  size_t index = 0;  // in the caller's list
};
using Candidates = std::vector<const Overload*>;

bool accepts(const Overload& function, Kinds arguments) {
  for (size_t i = 0; i < arguments.size(); ++i) {
    const TypeKind from = arguments[i], to = function.parameters[i];
    if (from != to && from != kUnknown && !is_implicitly_castable(from, to)) return false;
  }
  return true;
}

const Overload* exact(const Candidates& candidates, Kinds arguments) {
  const auto found = std::find_if(candidates.begin(), candidates.end(), [&](const Overload* function) {
    return std::equal(arguments.begin(), arguments.end(), function->parameters.begin());
  });
  return found == candidates.end() ? nullptr : *found;
}

// Keeps the candidates with the highest score.
template <typename Score>
void keep_best(Candidates& candidates, Score score) {
  int best = 0;
  for (const Overload* function : candidates) best = std::max(best, score(*function));
  std::erase_if(candidates, [&](const Overload* function) { return score(*function) < best; });
}

// For each untyped argument, prefers text if any candidate accepts it there, or else the category that all candidates share.
void settle_unknowns(Candidates& candidates, Kinds arguments) {
  for (size_t i = 0; i < arguments.size(); ++i) {
    if (arguments[i] != kUnknown) continue;
    const auto category = [i](const Overload* function) { return category_of(function->parameters[i]); };
    const bool takes_text = std::ranges::count(candidates, Category::kTexts, category) > 0;
    const Category wanted = takes_text ? Category::kTexts : category(candidates.front());
    if (!takes_text && std::ranges::any_of(candidates, [&](const Overload* f) { return category(f) != wanted; })) return;
    std::erase_if(candidates, [&](const Overload* function) { return category(function) != wanted; });
    if (std::any_of(candidates.begin(), candidates.end(), [i](const Overload* f) { return is_preferred(f->parameters[i]); })) {
      std::erase_if(candidates, [i](const Overload* function) { return !is_preferred(function->parameters[i]); });
    }
  }
}

// Follows the steps in "10.2 Operators" and "10.3 Overloads" of PostgreSQL's manual.
const Overload* choose(const std::vector<Overload>& overloads, Kinds arguments, bool is_operator) {
  Candidates candidates(overloads.size());
  std::ranges::transform(overloads, candidates.begin(), [](const Overload& overload) { return &overload; });
  if (const Overload* function = exact(candidates, arguments)) return function;
  std::vector<TypeKind> alike(arguments.begin(), arguments.end());
  const auto known = std::find_if(alike.begin(), alike.end(), [](TypeKind kind) { return kind != kUnknown; });
  const bool has_unknown = std::find(alike.begin(), alike.end(), kUnknown) != alike.end();
  if (known != alike.end()) std::replace(alike.begin(), alike.end(), kUnknown, TypeKind{*known});
  if (is_operator && has_unknown && known != alike.end()) {
    if (const Overload* function = exact(candidates, alike)) return function;
  }
  std::erase_if(candidates, [&](const Overload* function) { return !accepts(*function, arguments); });
  if (candidates.size() > 1) {
    keep_best(candidates, [&](const Overload& function) {
      int same = 0;
      for (size_t i = 0; i < arguments.size(); ++i) same += arguments[i] == function.parameters[i] ? 1 : 0;
      return same;
    });
  }
  if (candidates.size() > 1) {
    keep_best(candidates, [&](const Overload& function) {
      int good = 0;
      for (size_t i = 0; i < arguments.size(); ++i) {
        const TypeKind to = function.parameters[i];
        if (arguments[i] != kUnknown &&
            (arguments[i] == to || (category_of(arguments[i]) == category_of(to) && is_preferred(to))))
          ++good;
      }
      return good;
    });
  }
  if (candidates.size() > 1 && has_unknown) settle_unknowns(candidates, arguments);
  if (candidates.size() > 1 && has_unknown) {
    const bool all_alike = std::ranges::all_of(arguments, [&](TypeKind k) { return k == kUnknown || k == *known; });
    if (known != alike.end() && all_alike) std::erase_if(candidates, [&](const Overload* f) { return !accepts(*f, alike); });
  }
  return candidates.size() == 1 ? candidates.front() : nullptr;
}

// Arrays are compared by their elements. Returns nullopt if only one of a parameter and its typed argument is an array.
std::optional<std::vector<TypeKind>> comparable_kinds(std::span<const Type> parameters, std::span<const Type> arguments) {
  if (parameters.size() != arguments.size()) return std::nullopt;
  std::vector<TypeKind> kinds;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const bool is_array = arguments[i].kind == kArray;
    if (arguments[i].kind != kUnknown && is_array != (parameters[i].kind == kArray)) return std::nullopt;
    kinds.push_back(is_array ? parameters[i].element : parameters[i].kind);
  }
  return kinds;
}

// The edit distance, capped at `limit`.
size_t distance(std::string_view a, std::string_view b, size_t limit) {
  if (a.size() > b.size() + limit || b.size() > a.size() + limit) return limit;
  return std::min(edit_distance(a, b), limit);
}

// Function names of other databases, with the equivalent here.
constexpr std::pair<std::string_view, std::string_view> kFunctionAliases[] = {
    {"ifnull", "coalesce"}, {"nvl", "coalesce"}, {"isnull", "coalesce"},        {"len", "length"},    {"ucase", "upper"},
    {"lcase", "lower"},     {"instr", "strpos"}, {"charindex", "strpos"},       {"locate", "strpos"}, {"truncate", "trunc"},
    {"timediff", "age"},    {"datediff", "age"}, {"startswith", "starts_with"},
};

// PostgreSQL functions that Weir lacks, with a hint.
constexpr std::pair<std::string_view, std::string_view> kUnsupportedFunctions[] = {
    {"digest", "use sha256(convert_to(text, 'UTF8'))"},
    {"row_to_json", "use jsonb_build_object('name', column, ...)"},
    {"jsonb_path_query", "use json #> '{path}', and jsonb_array_elements for its elements"},
    {"jsonb_path_exists", "use json #> '{path}' IS NOT NULL"},
    {"jsonb_to_recordset", "use jsonb_array_elements(json) AS row, and row->>'name'"},
    {"jsonb_to_record", "use json->>'name'"},
    {"array_fill", "use ARRAY(SELECT 0 FROM generate_series(1, 10))"},
    {"to_tsvector", "use text ILIKE '%word%'"},
    {"to_tsquery", "use text ILIKE '%word%'"},
};

// A hint that suggests the most similar function, or an empty string.
std::string nearest(std::string_view name, Kinds arguments) {
  const size_t limit = name.size() / 3 + 1;
  size_t best = limit * 4;  // one edit outweighs any mismatch of the arguments
  std::string found;
  const auto look_at = [&](std::string_view other, size_t apart, auto signature) {
    if (is_operator(other) || distance(name, other, limit) * 4 + apart >= best) return;
    best = distance(name, other, limit) * 4 + apart;
    found = signature();
  };
  for (const std::span<const Function> family : function_families()) {
    for (const Function& function : family) {
      const Kinds parameters(function.parameters.data(), function.arity());
      const bool has_as_many = parameters.size() == arguments.size();
      look_at(function.name, has_as_many ? (accepts({parameters}, arguments) ? 0 : 2) : 3,
              [&] { return signature_of(function.name, parameters); });
    }
  }
  for (const SpecialForm& special : special_forms()) {
    look_at(special.name, 0, [&] { return fmt::format("{}(...)", special.name); });
  }
  return found.empty() ? found : fmt::format("did you mean \"{}\"?", found);
}

}  // namespace

bool is_implicitly_castable(TypeKind from, TypeKind to) {
  return std::ranges::any_of(kImplicitCasts, [&](Pair pair) { return pair.from == from && pair.to == to; });
}

bool is_operator(std::string_view name) {
  return name == "and" || name == "or" || name.find(' ') != std::string_view::npos ||
         name.find_first_of("abcdefghijklmnopqrstuvwxyz") != 0;
}

std::string signature_of(std::string_view name, Kinds arguments) {
  std::string text;
  for (const TypeKind kind : arguments) {
    if (!text.empty()) text += is_operator(name) ? fmt::format(" {} ", name) : ", ";
    text += name_of(Type{kind});
  }
  if (!is_operator(name)) return fmt::format("{}({})", name, text);
  return arguments.size() == 1 ? fmt::format("{} {}", name, text) : text;
}

Result<const Function*> find_function(std::string_view name, Kinds arguments) {
  std::vector<const Function*> candidates;
  std::vector<Overload> overloads;
  for (const std::span<const Function> family : function_families()) {
    for (const Function& function : family) {
      if (function.name != name || function.arity() != arguments.size()) continue;
      overloads.push_back({function.parameters, candidates.size()});
      candidates.push_back(&function);
    }
  }
  const bool is_known = !candidates.empty();
  if (is_known) {
    if (const Overload* best = choose(overloads, arguments, is_operator(name))) return candidates[best->index];
    std::erase_if(candidates, [&](const Function* function) { return !accepts({function->parameters}, arguments); });
  }
  const std::string signature = signature_of(name, arguments);
  if (!candidates.empty()) {
    return fail_with_hint(
        SqlState::kAmbiguousFunction,
        is_operator(name) ? "operator is not unique: " + signature : fmt::format("function {} is not unique", signature),
        "add explicit type casts");
  }
  if (is_operator(name)) return fail(SqlState::kUndefinedFunction, "operator does not exist: " + signature);
  const auto* other = std::ranges::find(kFunctionAliases, name, [](const auto& alias) { return alias.first; });
  const auto* absent = std::ranges::find(kUnsupportedFunctions, name, [](const auto& function) { return function.first; });
  std::string hint = absent != std::end(kUnsupportedFunctions) ? std::string(absent->second)
                     : other != std::end(kFunctionAliases)     ? fmt::format("use {}", other->second)
                                                               : nearest(name, arguments);
  return fail_with_hint(SqlState::kUndefinedFunction, fmt::format("function {} does not exist", signature), std::move(hint));
}

std::vector<size_t> best_overloads(std::span<const std::vector<Type>> overloads, std::span<const Type> arguments) {
  const std::vector<TypeKind> given = comparable_kinds(arguments, arguments).value_or(std::vector<TypeKind>());
  std::vector<std::vector<TypeKind>> kinds(overloads.size());
  std::vector<Overload> accepted;
  std::vector<size_t> indexes;
  for (size_t i = 0; i < overloads.size(); ++i) {
    std::optional<std::vector<TypeKind>> parameters = comparable_kinds(overloads[i], arguments);
    if (!parameters || !accepts({*parameters}, given)) continue;
    kinds[i] = std::move(*parameters);
    accepted.push_back({kinds[i], i});
    indexes.push_back(i);
  }
  const Overload* const best = choose(accepted, given, false);
  return best == nullptr ? indexes : std::vector{best->index};
}

const Function* find_cast(TypeKind from, TypeKind to) {
  for (const std::span<const Function> family : function_families()) {
    for (const Function& function : family) {
      if (function.name == kCast && function.parameters[0] == from && function.result == to) return &function;
    }
  }
  return nullptr;
}

Result<Type> common_type(std::string_view construct, std::span<const ExpressionPtr> values) {
  Type common;
  for (const ExpressionPtr& value : values) {
    const Type type = value->type();
    if (type == common || type.kind == kUnknown) continue;
    if (common.kind == kUnknown) {
      common = type;
    } else if (common.kind == kArray) {
      if (type.kind == kArray && is_implicitly_castable(type.element, common.element)) continue;
      if (type.kind == kArray && is_implicitly_castable(common.element, type.element)) {
        common = without_modifiers(type);
        continue;
      }
      return fail(SqlState::kDatatypeMismatch,
                  fmt::format("{} types {} and {} cannot be matched", construct, name_of(common), name_of(type)));
    } else if (common.kind == type.kind) {
      common = {type.kind};  // different precisions: drop the modifier
    } else if (category_of(common.kind) != category_of(type.kind)) {
      return fail(SqlState::kDatatypeMismatch,
                  fmt::format("{} types {} and {} cannot be matched", construct, name_of({common.kind}), name_of({type.kind})));
    } else if (is_alone_in_category(common.kind) || is_alone_in_category(type.kind)) {
      return fail(SqlState::kCannotCoerce,
                  fmt::format("{} could not convert type {} to {}", construct, name_of(type), name_of(common)));
    } else if (!is_preferred(common.kind) && is_implicitly_castable(common.kind, type.kind)) {
      common = {type.kind};
    } else {
      common = {common.kind};
    }
  }
  if (common.kind == kUnknown) return Type{kText};
  const bool has_unknown = std::any_of(values.begin(), values.end(), [](const auto& v) { return v->type().kind == kUnknown; });
  return has_unknown ? without_modifiers(common) : common;  // an untyped literal has no precision
}

}  // namespace weir::columnar
