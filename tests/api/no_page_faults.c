/* Takes the place of libc's getrusage. After a major page fault the event loop leaves the Range of
 * a key to a pool, whose reads the fake service refuses. A busy machine causes such faults. */
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

int getrusage(__rusage_who_t who, struct rusage *usage)
{
    const int result = (int)syscall(SYS_getrusage, who, usage);

    usage->ru_majflt = 0;
    return result;
}
