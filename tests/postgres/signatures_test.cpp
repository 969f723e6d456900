// The generated code sends parameters in binary, and reads columns by their position. So the
// signature of each query must agree with what the server says about the query.

#include "postgres/postgres_fixture.hpp"
#include "postgres/sql/all_queries.hpp"
#include "support/query_signatures.hpp"

#include <skein/postgres/schema_text.hpp>

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace {

using namespace skein;

using server_reply = std::unique_ptr<PGresult, void (*)(PGresult*)>;

/// Whether the server's type, as an OID, has the binary format in which skein sends this type.
bool accepts_parameter(Oid actual, const std::string& type)
{
    static const std::map<std::string, std::vector<Oid>> formats{
        {"int", {20}},      {"int[]", {1016}}, {"real", {701}},
        {"real[]", {1022}}, {"bool", {16}},    {"bool[]", {1000}}};
    const auto known = formats.find(type);
    // Every other type is a text, which has the same format as a `name`.
    const std::vector<Oid> texts =
        type.ends_with("[]") ? std::vector<Oid>{1009} : std::vector<Oid>{25, 19};
    return std::ranges::count(known == formats.end() ? texts : known->second, actual) != 0;
}

class PostgresQueries : public support::postgres_fixture {
protected:
    void expect_as_declared(const support::declared_query& query) const
    {
        SCOPED_TRACE(query.name);
        const server_reply prepared(PQprepare(other_.handle(), "", query.text.c_str(), 0, nullptr),
                                    PQclear);
        ASSERT_EQ(PQresultStatus(prepared.get()), PGRES_COMMAND_OK)
            << PQresultErrorMessage(prepared.get());
        const server_reply description(PQdescribePrepared(other_.handle(), ""), PQclear);

        int number = 0;
        for (const support::field& parameter : query.parameters) {
            const Oid actual = PQparamtype(description.get(), number++);
            EXPECT_TRUE(accepts_parameter(actual, parameter.type))
                << parameter.name << " has the type " << actual;
        }
        if (query.columns.empty()) {
            return;
        }
        ASSERT_EQ(PQnfields(description.get()), std::ssize(query.columns));
        number = 0;
        for (const support::field& column : query.columns) {
            EXPECT_EQ(PQfname(description.get(), number), column.name);
            EXPECT_EQ(PQftype(description.get(), number) == 16, column.type == "bool")
                << column.name;
            ++number;
        }
    }
};

TEST_F(PostgresQueries, HaveTheParametersAndColumnsThatTheyDeclare)
{
    other_.sql("CREATE SCHEMA IF NOT EXISTS \"" + schema_ + "\"; SET search_path = \"" + schema_ +
               '"');
    other_.sql(postgres::schema_text());
    std::vector<support::declared_query> queries;
    postgres::sql::all_queries::for_each([&](const auto& query) { queries.emplace_back(query); });
    ASSERT_FALSE(queries.empty());

    for (const support::declared_query& query : queries) {
        expect_as_declared(query);
    }
}

} // namespace
