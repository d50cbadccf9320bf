#include "weir/sql/parser/parser.h"

namespace weir::sql {

// CREATE SINK name {FROM relation | AS SELECT ...} WITH (topic = '...').
Result<CreateSinkStatement> Parser::sink(CreateMode creation) {
  CreateSinkStatement sink;
  WEIR_CHECK(if_not_exists(creation));
  sink.creation = creation;
  WEIR_TRY(sink.name, name("a name for the sink"));
  if (take_words("from")) {
    const Span begin = peek().at;
    WEIR_TRY(sink.query.from.name, relation_name("a view, a table or a source"));
    sink.query.from.at = sink.query.at = since(begin);
    SelectItem all;
    all.value = make(Expr::Kind::kStar, sink.query.at);
    sink.query.items.push_back(std::move(all));
  } else if (take_words("as")) {
    WEIR_TRY(sink.query, query());
  } else if (is_at("into")) {
    return error_at(peek(), SqlState::kSyntaxError, "a sink writes to a topic",
                    "write CREATE SINK name FROM view WITH (topic = '...')");
  } else {
    return unexpected("FROM and a view, or AS SELECT ...");
  }
  sink.options_at = peek().at;
  may_follow_ = "WITH (topic = '...') or the end";
  if (!take_words("with")) return sink;
  WEIR_TRY(sink.options, options("topic, format, partitions, transactional"));
  may_follow_ = "; or the end";
  return sink;
}

}  // namespace weir::sql
