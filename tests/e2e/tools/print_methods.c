/* Prints the method table of the etcd API: the gRPC path of each method, one per line. */
#include <stdio.h>

#include "etcd/methods.h"

int main(void)
{
    for (size_t i = 0; i < etcd_methods.count; i++)
        puts(etcd_methods.rows[i].grpc_path);
    return 0;
}
