// Runs queries over the objects of a SQL file, for tests/sql/queries/random to compare with PostgreSQL:  weir_answer TABLES <
// QUERIES
//
// Each query and each result ends with a zero byte. A result is one line per row, as psql -At prints it, or "error: " and a
// message.
#include <iostream>
#include <string>

#include "weir/engine/query/local_queries_test.h"

int main(int count, char** arguments) {
  if (count != 2) {
    std::cerr << "usage: weir_answer TABLES < QUERIES\n";
    return 2;
  }
  weir::engine::LocalQueries queries(arguments[1]);
  for (std::string query; std::getline(std::cin, query, '\0');) {
    std::cout << queries.execute(query) << '\0' << std::flush;
  }
  return 0;
}
