/* The table of each message. messages.h shows what these macros expand to. */
#include "etcd/message/messages.h"

#define TABLE_ROW(field_number, field_type, field_name, ...)                                                           \
    {.number = (field_number), .type = PB_##field_type, .name = #field_name, __VA_ARGS__},
#define TABLE(name, ...) const struct pb_field etcd_##name[] = {__VA_ARGS__{}};

ETCD_MESSAGES(TABLE, TABLE_ROW)
