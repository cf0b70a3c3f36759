/* tls_files.h -- checks the files of -ca, -cert and -key before a server is asked. */
#ifndef CTL_ARGS_TLS_FILES_H
#define CTL_ARGS_TLS_FILES_H

#include "ctl/client/client.h"

/* Ends the process if one of them cannot be used. */
void tls_files_check(const struct client_options *o);

#endif
