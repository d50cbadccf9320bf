#include "weir/columnar/keywords.h"

#include <algorithm>

#include "weir/base/assert.h"

namespace weir::columnar {

namespace {

// Each list is sorted.
constexpr std::string_view kReservedWords[] = {
    "all",          "analyse",
    "analyze",      "and",
    "any",          "array",
    "as",           "asc",
    "asymmetric",   "both",
    "case",         "cast",
    "check",        "collate",
    "column",       "constraint",
    "create",       "current_catalog",
    "current_date", "current_role",
    "current_time", "current_timestamp",
    "current_user", "default",
    "deferrable",   "desc",
    "distinct",     "do",
    "else",         "end",
    "except",       "false",
    "fetch",        "for",
    "foreign",      "from",
    "grant",        "group",
    "having",       "in",
    "initially",    "intersect",
    "into",         "lateral",
    "leading",      "limit",
    "localtime",    "localtimestamp",
    "not",          "null",
    "offset",       "on",
    "only",         "or",
    "order",        "placing",
    "primary",      "references",
    "returning",    "select",
    "session_user", "some",
    "symmetric",    "table",
    "then",         "to",
    "trailing",     "true",
    "union",        "unique",
    "user",         "using",
    "variadic",     "when",
    "where",        "window",
    "with",
};
constexpr std::string_view kFunctionWords[] = {
    "authorization", "binary", "collation", "concurrently", "cross",   "current_schema", "freeze",  "full",
    "ilike",         "inner",  "is",        "isnull",       "join",    "left",           "like",    "natural",
    "notnull",       "outer",  "overlaps",  "right",        "similar", "tablesample",    "verbose",
};
constexpr std::string_view kColumnWords[] = {
    "between",       "bigint",    "bit",    "boolean",  "char",          "character", "coalesce",   "dec",       "decimal",
    "exists",        "extract",   "float",  "greatest", "grouping",      "inout",     "int",        "integer",   "interval",
    "least",         "national",  "nchar",  "none",     "normalize",     "nullif",    "numeric",    "out",       "overlay",
    "position",      "precision", "real",   "row",      "setof",         "smallint",  "substring",  "time",      "timestamp",
    "treat",         "trim",      "values", "varchar",  "xmlattributes", "xmlconcat", "xmlelement", "xmlexists", "xmlforest",
    "xmlnamespaces", "xmlparse",  "xmlpi",  "xmlroot",  "xmlserialize",  "xmltable",
};
constexpr std::string_view kAsWords[] = {
    "array", "as",      "char",    "character", "create", "day",       "except",   "fetch",     "filter",    "for",
    "from",  "grant",   "group",   "having",    "hour",   "intersect", "into",     "isnull",    "limit",     "minute",
    "month", "notnull", "offset",  "on",        "order",  "over",      "overlaps", "precision", "returning", "second",
    "to",    "union",   "varying", "where",     "window", "with",      "within",   "without",   "year",
};
constexpr std::string_view kClauseWords[] = {"asof", "cooldown", "delay", "emit", "key", "notify"};

static_assert(std::ranges::is_sorted(kReservedWords) && std::ranges::is_sorted(kFunctionWords) &&
              std::ranges::is_sorted(kColumnWords) && std::ranges::is_sorted(kAsWords) && std::ranges::is_sorted(kClauseWords));

bool is_in(std::span<const std::string_view> words, std::string_view word) { return std::ranges::binary_search(words, word); }

}  // namespace

KeywordCategory keyword_category(std::string_view word) {
  if (is_in(kReservedWords, word)) return KeywordCategory::kReserved;
  if (is_in(kFunctionWords, word)) return KeywordCategory::kFunctionName;
  return is_in(kColumnWords, word) ? KeywordCategory::kColumnName : KeywordCategory::kUnreserved;
}

std::span<const std::string_view> keywords_in(KeywordCategory kind) {
  switch (kind) {
    case KeywordCategory::kUnreserved: return {};
    case KeywordCategory::kColumnName: return kColumnWords;
    case KeywordCategory::kFunctionName: return kFunctionWords;
    case KeywordCategory::kReserved: return kReservedWords;
  }
  WEIR_UNREACHABLE(static_cast<int>(kind));
}

bool requires_as_keyword(std::string_view word) { return is_in(kAsWords, word); }
bool begins_clause(std::string_view word) { return is_in(kClauseWords, word); }

}  // namespace weir::columnar
