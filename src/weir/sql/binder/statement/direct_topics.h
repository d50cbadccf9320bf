// Lets a view, a sink or an alert read topics.NAME. The columns are inferred when the statement is executed, and stored as its
// resolution: one relation for each topic, with the statement that declares them. If a source or table reads the topic, that is
// its statement, and the relation also has the columns that the statement resolved.
//
// Two objects may have inferred different columns for one topic. The source in a plan is therefore named
// "topics.NAME@CHECKSUM", after its declaration. Object::reads has the name without the checksum.
#pragma once

#include <string_view>

#include "weir/sql/binder/statement/statements.h"

namespace weir::sql {

// The property of a ResolvedRelation that holds the statement.
inline constexpr const char* kTopicDeclarationProperty = "declaration";

// Binds any statement. The topics that it names are resolved, unless the catalog has them already.
Result<Prepared> bind_with_topics(const StatementContext& context, const Statement& statement);

// The definition with which the topic of `declared` is read as the relation `name`: all records, from the start, as events.
streams::SourceDefinition as_direct_topic(streams::SourceDefinition declared, std::string name);

// The catalog object for a topic that is named in FROM.
std::shared_ptr<Object> topic_object(const streams::SourceDefinition& topic);

// The source of this name that an object of `catalog` reads as topics.NAME; null if there is none.
ObjectPtr find_direct_topic(const Catalog& catalog, std::string_view name);

}  // namespace weir::sql
