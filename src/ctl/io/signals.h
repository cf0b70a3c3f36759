/* signals.h -- the signals with which a user or a service manager ends raftctl. */
#ifndef CTL_IO_SIGNALS_H
#define CTL_IO_SIGNALS_H

#include <signal.h>

/* A signal that raftctl is set to ignore, such as SIGHUP under nohup, is left out. */
sigset_t signals_of_termination(void);

#endif
