// crash_order <file>: the two lives in which an order goes through its whole workflow.

#include "crash/order_life.hpp"

int main(int argc, char* argv[])
{
    if (argc != 2) {
        return 2;
    }
    skein::crash::run_shop(argv[1], 1);
    skein::crash::run_shop(argv[1], 2);
}
