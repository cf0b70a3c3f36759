/* command.h -- the commands of raftd dev, which come from its prompt or from the lesson, a web page
 * that animates Raft. */
#ifndef DEV_COMMAND_H
#define DEV_COMMAND_H

#include "base/err.h"
#include "dev/children.h"

#define DEV_COMMANDS                                                                                                   \
    "stop b (graceful), kill b (crash), start b, pause b, resume b, write b,\n"                                        \
    "cut a b, restore a b, add d, remove d; also for other members; quit"

struct dev_result {
    unsigned member;
    struct why why; /* a message to print after the member's name; may be empty */
};

/* Runs a command. Returns ERR_MALFORMED if the line is not a command, or ERR_INVALID if the command
 * failed. Any thread may call this function. */
enum err dev_command_run(struct children *all, const char *line, struct dev_result *result);

#endif
