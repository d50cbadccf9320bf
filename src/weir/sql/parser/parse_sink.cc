#include "weir/sql/parser/grammar.h"

namespace weir::sql {

// CREATE SINK name {FROM relation | AS SELECT ...} WITH (topic = '...'). EMIT ON WINDOW CLOSE may precede or follow WITH.
Result<CreateSinkStatement> parse_create_sink(TokenStream& in, ParseState& state, CreateMode creation) {
  CreateSinkStatement sink;
  WEIR_TRY(sink.creation, parse_if_not_exists(in, creation));
  WEIR_TRY(sink.name, parse_object_name(in, "a sink name"));
  if (in.take_words("from")) {
    const Span begin = in.peek().at;
    WEIR_TRY(sink.query.from.name, parse_relation_name(in, state, "a view, a table or a source"));
    WEIR_CHECK(parse_column_clauses(in, sink.query.from));
    sink.query.from.at = sink.query.at = in.since(begin);
    SelectItem all;
    all.value = make_expr(Expr::Kind::kStar, sink.query.at);
    all.value->has_last = true;
    sink.query.items.push_back(std::move(all));
  } else if (in.take_words("as")) {
    WEIR_TRY(sink.query, parse_query(in, state));
  } else if (in.is_at("into")) {
    return in.error_at(in.peek(), SqlState::kSyntaxError, "CREATE SINK ... INTO is not supported",
                       "use CREATE SINK name FROM view WITH (topic = '...')");
  } else {
    return in.unexpected("FROM and a view, or AS SELECT ...");
  }
  WEIR_TRY(sink.emit_on_window_close, parse_emit_on_window_close(in));
  sink.options_at = in.peek().at;
  state.expected_next = "WITH (topic = '...') or end of statement";
  if (!in.is_at("with")) return sink;
  WEIR_TRY(sink.options, parse_options(in, "connector, topic, format, partitions, transactional, ttl, allowed_lateness"));
  if (!sink.emit_on_window_close) {
    WEIR_TRY(sink.emit_on_window_close, parse_emit_on_window_close(in));
  }
  state.expected_next = "\";\" or end of input";
  return sink;
}

}  // namespace weir::sql
