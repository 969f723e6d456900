#include <skein/database.hpp>
#include <skein/web/server.hpp>

#include <iostream>

int main()
{
    const skein::database db("consumer.db");
    const skein::web::server server(db, {.port = 0});
    std::cout << server.link(skein::web::access::read) << '\n';
}
