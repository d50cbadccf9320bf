// What a statement needs to know from outside the catalog, such as the columns of a subject or of a database's tables.
//
// Binding performs no I/O. A binder that lacks such facts calls resolved(), which records a ResolveRequest and fails. The engine
// authorizes the request, performs the I/O and prepares the text again (engine/ddl/statement_resolver.h). The Resolution is
// stored with the object, so that the same statement is later planned without I/O.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "weir/base/error.h"
#include "weir/sql/parser/source_text.h"

namespace weir::streams {
struct ConnectorOptions;
struct RecordFormat;
}  // namespace weir::streams

namespace weir::sql {

struct ResolvedColumn {
  std::string name;
  std::string type;  // as in SQL: "numeric(10,2)", "text[]"
  friend bool operator==(const ResolvedColumn&, const ResolvedColumn&) = default;
};

struct ResolvedRelation {
  std::string name;
  std::vector<ResolvedColumn> columns = {};
  std::vector<std::string> key = {};                   // names of columns
  std::map<std::string, std::string> properties = {};  // other facts for the binder; never secrets
  friend bool operator==(const ResolvedRelation&, const ResolvedRelation&) = default;
};

struct Resolution {
  std::vector<ResolvedRelation> relations;
  std::map<std::string, std::string> properties = {};
  friend bool operator==(const Resolution&, const Resolution&) = default;
};
using ResolutionPtr = std::shared_ptr<const Resolution>;

struct ResolveRequest {
  enum class Kind : uint8_t {
    kSchemas,    // the columns of `topics[0]` in `format`
    kFields,     // the same for declared columns. The resolution is null if it is not available to the caller
    kTopics,     // the columns of `topics`, which a view names as topics.NAME
    kConnector,  // the relations of `connector`
  };
  Kind kind = Kind::kSchemas;
  std::string object;                    // the name of the object; the caller needs CREATE on it
  Span at = {};                          // the position for errors
  std::vector<std::string> topics = {};  // the caller needs READ on them
  std::shared_ptr<const streams::RecordFormat> format = {};
  std::shared_ptr<const streams::ConnectorOptions> connector = {};
  // Set by resolved().
  std::string statement = {};
  bool is_refresh = false;  // ALTER SOURCE ... REFRESH
  // Not set by the binder: the resolution of the object that the statement replaces, if any.
  ResolutionPtr previous = {};
};

// The exchange between the binder and the engine while one SQL text is prepared. See Catalog::resolutions().
struct Resolutions {
  std::map<std::pair<std::string, bool>, ResolutionPtr> known;  // by ResolveRequest::statement and is_refresh
  std::unique_ptr<ResolveRequest> pending;                      // why the last prepare() failed, if it lacked a resolution
  std::set<std::string> dropped;                                // the objects that the last prepare() has dropped so far
  bool is_stored = false;                                       // a stored statement is planned again
  int64_t now_us = 0;                                           // for the defaults of added columns
  // By topic: the fields that its records may have from former columns, before the text and from its statements so far.
  std::multimap<std::string, std::string> former_fields;
  std::multimap<std::string, std::string> replaced_fields;
  std::string copy_topic;  // for ALTER TABLE, if it must copy the rows
};

// The exchange for planning one stored statement. Null if `resolution` is.
std::shared_ptr<Resolutions> stored_resolutions(const std::string& statement, ResolutionPtr resolution);

struct StatementContext;
struct ColumnDeclaration;

// The resolution of the statement that is being bound, which must be kept in Object::resolution. Validate all options first.
// Errors: the resolution is not known yet. The binder must return that error.
Result<ResolutionPtr> resolved(const StatementContext& context, ResolveRequest request);

// The columns of `relation` as if they had been declared at `at`.
Result<std::vector<ColumnDeclaration>> declarations_of(const ResolvedRelation& relation, Span at);

}  // namespace weir::sql
